import { useEffect, useRef } from "react";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import type { Schemas } from "../api/client";
import { AXIS_UNITS, formatBytes, formatNumber, formatTime, NO_VALUE } from "./format";
import { readToken, useTheme } from "./theme";

type PlotBlock = Schemas["PlotBlock"];

const HEIGHT_PX = 170;
const SERIES_COLORS = 6;

function formatSample(value: number | null | undefined, unit: string): string {
  if (value == null) return NO_VALUE;
  if (unit === "bytes") return formatBytes(value);
  if (unit === "ratio") return `${formatNumber(value * 100)}%`;
  return `${formatNumber(value)} ${unit === "seconds" ? "s" : unit}`;
}

const COMPACT_NUMBER = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

function formatTick(value: number, unit: string): string {
  return AXIS_UNITS.includes(unit) ? formatSample(value, unit) : COMPACT_NUMBER.format(value);
}

function describePlot({ series, unit }: PlotBlock): string {
  return series
    .map(({ label, values }) => {
      const samples = values.filter((value) => value !== null);
      if (!samples.length) return `${label}: no samples`;
      const [first, peak, last] = [samples[0], Math.max(...samples), samples.at(-1)].map((value) =>
        formatSample(value, unit),
      );
      return `${label}: first ${first}, peak ${peak}, last ${last}`;
    })
    .join("; ");
}

function drawMarkers(chart: uPlot, markers: PlotBlock["markers"]) {
  const { ctx, bbox } = chart;
  ctx.save();
  for (const { at, tone } of markers) {
    const x = Math.round(chart.valToPos(Date.parse(at) / 1000, "x", true));
    ctx.fillStyle = readToken(tone === "plain" ? "--muted" : `--${tone}`);
    if (x >= bbox.left && x <= bbox.left + bbox.width) ctx.fillRect(x, bbox.top, devicePixelRatio, bbox.height);
  }
  ctx.restore();
}

function buildOptions({ series, unit, markers }: PlotBlock, width: number): uPlot.Options {
  const axis = {
    stroke: readToken("--muted"),
    font: `11px ${readToken("--font")}`,
    grid: { stroke: readToken("--border"), width: 1 },
    ticks: { show: false },
  };
  return {
    width,
    height: HEIGHT_PX,
    cursor: { y: false, drag: { x: false } },
    scales: { y: { range: (_, min, max) => [Math.min(0, min), Math.max(0, max) * 1.1 || 1] } },
    axes: [
      {
        ...axis,
        size: 26,
        space: 80,
        values: (_, ticks) => ticks.map((tick) => formatTime(tick * 1000).replace(/:00$/, "")),
      },
      {
        ...axis,
        size: 68,
        incrs: unit === "bytes" ? Array.from({ length: 50 }, (_, power) => 2 ** power) : undefined,
        values: (_, ticks) => ticks.map((tick) => formatTick(tick, unit)),
      },
    ],
    series: [
      { value: (_, at) => (at == null ? "latest" : formatTime(at * 1000)) },
      ...series.map(({ label, values, isLimit }, index): uPlot.Series => ({
        label,
        width: isLimit ? 1.5 : 2,
        points: { show: values.length === 1 },
        stroke: readToken(isLimit ? "--bad" : `--series-${(index % SERIES_COLORS) + 1}`),
        fill: !isLimit && series.filter((line) => !line.isLimit).length === 1 ? readToken("--accent-soft") : undefined,
        dash: index ? [2 + 2 * index, 3] : [],
        value: (_, value, __, cursor) => formatSample(cursor === null ? values.at(-1) : value, unit),
      })),
    ],
    hooks: { draw: [(chart) => drawMarkers(chart, markers)] },
  };
}

export default function PlotCanvas({ plot }: { plot: PlotBlock }) {
  const container = useRef<HTMLDivElement>(null);
  const theme = useTheme();
  useEffect(() => {
    const element = container.current;
    if (!element) return;
    const chart = new uPlot(
      buildOptions(plot, element.clientWidth),
      [plot.timestamps, ...plot.series.map(({ values }) => values)],
      element,
    );
    const observer = new ResizeObserver(() => chart.setSize({ width: element.clientWidth, height: HEIGHT_PX }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      chart.destroy();
    };
  }, [plot, theme]);
  return <div ref={container} className="plot" role="img" aria-label={describePlot(plot)} />;
}
