title: Radicale behind HAProxy
images: [services]
requests:
  - service: haproxy
    port: 80
    path: /office/rooms/weekly.ics
    headers: {Authorization: Basic b2ZmaWNlOnJlZmVyZW5jZS1vbmx5}
  - service: haproxy
    port: 80
    path: /office/shifts/weekly.ics
    headers: {Authorization: Basic b2ZmaWNlOnJlZmVyZW5jZS1vbmx5}
noise: [outlook.ics, never closed, Bad PUT, Item contains 0, \bintern\b, /board/, toolbox]
