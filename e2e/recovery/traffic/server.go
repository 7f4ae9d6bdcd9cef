// A small HTTP service that is always Ready. Flags in the image set a release's defect, and the environment sets the
// behaviour that all releases share.
package main

import (
	"flag"
	"fmt"
	"log"
	"math"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"
)

// The name and default buckets of OpenTelemetry's HTTP server histogram.
const metric = "http_server_request_duration_seconds"

var bounds = [...]float64{.005, .01, .025, .05, .075, .1, .25, .5, .75, 1, 2.5, 5, 7.5, 10, math.Inf(1)}

type histogram struct {
	buckets [len(bounds)]int
	sum     float64
}

var (
	version     = flag.String("version", "", "value of the X-Version response header")
	extraErrors = flag.Float64("errors", 0, "ratio of requests that this release fails")
	slowdown    = flag.Float64("slowdown", 1, "latency factor of this release")
	started     = time.Now()
	client      = http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	lock        sync.Mutex
	series      = map[string]histogram{}
)

func setting(name string) float64 {
	value, _ := strconv.ParseFloat(os.Getenv(name), 64)
	return value
}

// forward serves a request through the service in ORDERS_URL, and reports that service's version.
func forward(w http.ResponseWriter) int {
	response, err := client.Get(os.Getenv("ORDERS_URL"))
	if err != nil {
		w.Header().Del("X-Version")
		return http.StatusBadGateway
	}
	defer response.Body.Close()
	w.Header().Set("X-Version", response.Header.Get("X-Version"))
	return response.StatusCode
}

func work(w http.ResponseWriter) int {
	if os.Getenv("ORDERS_URL") != "" {
		return forward(w)
	}
	if expiry := setting("EXPIRES_AT"); *version == "1.0.0" && expiry > 0 && float64(started.Unix()) > expiry {
		return http.StatusInternalServerError
	}
	seconds := setting("LATENCY") * *slowdown * math.Exp(setting("SIGMA")*rand.NormFloat64())
	errors := setting("ERROR_RATIO") + *extraErrors
	if cold := 1 - time.Since(started).Seconds()/setting("WARM_UP"); cold > 0 {
		seconds *= 1 + 5*cold
		errors += 0.15 * cold
	}
	// All pods of a service share its five-second bursts, as they would a flaky dependency.
	slot := rand.New(rand.NewPCG(uint64(setting("SEED")), uint64(time.Now().Unix()/5)))
	if slot.Float64() < setting("BURST_RATIO") {
		seconds *= 3
		errors += 0.4
	}
	time.Sleep(time.Duration(seconds * float64(time.Second)))
	if rand.Float64() < errors {
		return http.StatusInternalServerError
	}
	if rand.Float64() < 0.03 {
		return http.StatusNotFound
	}
	return http.StatusOK
}

func handle(route string, respond func(http.ResponseWriter) int) {
	http.HandleFunc(route, func(w http.ResponseWriter, _ *http.Request) {
		began := time.Now()
		w.Header().Set("X-Version", *version)
		status := respond(w)
		seconds := time.Since(began).Seconds()
		w.WriteHeader(status)
		labels := fmt.Sprintf(`http_request_method="GET",http_route=%q,http_response_status_code="%d"`, route, status)
		lock.Lock()
		defer lock.Unlock()
		h := series[labels]
		h.sum += seconds
		for i, bound := range bounds {
			if seconds <= bound {
				h.buckets[i]++
			}
		}
		series[labels] = h
	})
}

func writeMetrics(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	lock.Lock()
	defer lock.Unlock()
	fmt.Fprintf(w, "# TYPE %s histogram\n", metric)
	for labels, h := range series {
		for i, bound := range bounds {
			fmt.Fprintf(w, "%s_bucket{%s,le=\"%g\"} %d\n", metric, labels, bound, h.buckets[i])
		}
		fmt.Fprintf(w, "%s_sum{%s} %g\n", metric, labels, h.sum)
		fmt.Fprintf(w, "%s_count{%s} %d\n", metric, labels, h.buckets[len(bounds)-1])
	}
}

func main() {
	flag.Parse()
	handle("/orders", work)
	handle("/healthz", func(http.ResponseWriter) int { return http.StatusOK })
	log.Printf("version %s is listening", *version)
	go func() { log.Fatal(http.ListenAndServe(":9464", http.HandlerFunc(writeMetrics))) }()
	log.Fatal(http.ListenAndServe(":8080", nil))
}
