export const NO_VALUE = "–";

const numberFormat = new Intl.NumberFormat("en", { maximumFractionDigits: 2 });
const smallNumberFormat = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });
const timeFormat = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const dateTimeFormat = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "long" });

export function formatNumber(value: number): string {
  return (Math.abs(value) < 1 ? smallNumberFormat : numberFormat).format(value);
}

export function formatTime(at: string | number): string {
  return timeFormat.format(new Date(at));
}

export function formatDateTime(at: string): string {
  return dateTimeFormat.format(new Date(at));
}

/** Format a duration with its two largest units, such as "4m 10s". */
export function formatDuration(seconds: number): string {
  const total = Math.max(0, Math.round(seconds));
  const counts = [total / 86400, (total / 3600) % 24, (total / 60) % 60, total % 60].map(Math.floor);
  const largest = counts.findIndex(Boolean);
  return (
    counts.flatMap((count, index) => (count && index <= largest + 1 ? `${count}${"dhms"[index]}` : [])).join(" ") ||
    "0s"
  );
}

export function formatBytes(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, Math.abs(bytes))) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))}\u00a0${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function formatMoney(value: number, currency: string): string {
  return `${formatNumber(value >= 100 ? Math.round(value) : value)} ${currency}`;
}

/** Capitalize the first word, unless it looks like an identifier such as `checkout-api`. */
export function capitalize(text: string): string {
  return text.replace(/^[a-z](?=[a-z]*[:,]?( |$))/, (letter) => letter.toUpperCase());
}

/** Turn an API constant such as "AwaitingApproval" into "Awaiting approval". */
export function humanize(constant: string): string {
  return capitalize(
    constant
      .replace(/(?<=[a-zA-Z])[A-Z](?=[a-z])/g, (letter) => ` ${letter.toLowerCase()}`)
      .replace(/([a-z])([A-Z])/g, "$1 $2"),
  );
}

/** The units whose symbol fits on a plot's axis. Any other unit goes in the title. */
export const AXIS_UNITS = ["bytes", "ratio", "seconds"];
