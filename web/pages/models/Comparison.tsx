/** "Is it better than mine?": a model beside another, on the same rows. */
import { convertToPrinted } from "#src/jobs/results/performance/tables.ts";
import { sideBySideTable } from "#src/techniques/evaluation/comparisonTable.ts";
import { Notice, Section, type Tone } from "../../components/index.ts";
import { Printed } from "../../components/Printed.tsx";
import type { Evaluation } from "./evaluation.ts";

type Compared = NonNullable<Evaluation["comparison"]>;

const TONES: Readonly<Record<Compared["verdict"], Tone>> = {
	better: "good",
	worse: "warning",
	too_few_records: "neutral",
};

export function Verdict({ verdict, summary }: Compared) {
	return <Notice tone={TONES[verdict]}>{summary}</Notice>;
}

export function Comparison(props: {
	readonly comparison: Compared;
	readonly groups: Evaluation["performance"]["groups"];
}) {
	const { comparison, groups } = props;
	const { notes } = comparison;
	const tables = sideBySideTable(comparison, groups).map((table) => convertToPrinted(table, "Comparison"));
	return (
		<Section title="Comparison">
			{tables.map((table) => (
				<Printed key={table.title} table={table} label={`Comparison: ${table.title}`} />
			))}
			<p class="job-methods muted">{["A positive gain favors this model.", ...notes].join(" ")}</p>
		</Section>
	);
}
