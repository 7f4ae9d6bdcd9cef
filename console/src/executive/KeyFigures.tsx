import type { Schemas } from "../api/client";
import { capitalize, NO_VALUE } from "../design/format";
import { Stat } from "../design/Stat";

/** The report's own figures, followed by those that it leaves out or cannot measure. */
export function KeyFigures({
  statistics: { report, totals, avoidedMinutes },
}: {
  statistics: Schemas["StatisticsView"];
}) {
  return (
    <div className="grid key-figures" role="group" aria-label="Key figures">
      {report.figures.map(({ label, value, basis }, index) => (
        <Stat key={index} label={capitalize(label)} value={value} hint={basis} />
      ))}
      {avoidedMinutes === null && (
        <Stat
          label="Avoided downtime"
          value={NO_VALUE}
          hint="No estimate: needs a fix with measured impact and a manual baseline"
        />
      )}
      <Stat label="Failed fixes" value={totals.failedFixes} hint="rolled back or undone" />
      {!totals.prevented && <Stat label="Prevented" value={0} hint="fixed before a forecast failure" />}
    </div>
  );
}
