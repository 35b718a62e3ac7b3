/** "Is it better than mine?": compares a model with this organization's own, on request. */
import { useState } from "preact/hooks";
import { capitalized, cellText } from "../../../src/jobs/results/presentation.ts";
import { sideBySideTable, TESTED_FIT_NOTE } from "../../../src/techniques/evaluation/comparisonTable.ts";
import { Field, Loaded, Notice, Section, Table, type Tone } from "../../components/index.ts";
import { formatCount } from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";
import type { ParamsOf, ResultOf } from "../../rpc/types.ts";

type Evaluation = ResultOf<"model.evaluate">;
type Verdict = NonNullable<Evaluation["comparison"]>["verdict"];

const TONES: Readonly<Record<Verdict, Tone>> = {
	better: "good",
	worse: "warning",
	too_few_records: "neutral",
};

export function Comparison({ job }: { readonly job: string }) {
	const [column, setColumn] = useState("");
	const [dataset, setDataset] = useState("");
	const [asked, setAsked] = useState<ParamsOf<"model.evaluate"> | undefined>(undefined);
	const evaluation = useQuery("model.evaluate", asked, { once: true });

	function compare(event: Event): void {
		event.preventDefault();
		const rival = column === "" ? { against: "own" } : { againstColumn: column };
		const next = { job, ...rival, ...(dataset !== "" && { dataset }) };
		if (JSON.stringify(next) === JSON.stringify(asked)) evaluation.refetch();
		else setAsked(next);
	}

	return (
		<Section
			title="Is it better than mine?"
			description="Compares this model with yours on your test records. The figures are exact, cost no budget and stay on this node, so do not share them."
		>
			<form class="stack" onSubmit={compare}>
				<div class="columns">
					<Field
						label="Column with your current model's scores"
						hint="Leave it empty to have a model fitted to your own records."
					>
						<input value={column} onInput={({ currentTarget }) => setColumn(currentTarget.value)} />
					</Field>
					<Field label="Dataset" hint="Leave it empty for the one that the model was trained on.">
						<input value={dataset} onInput={({ currentTarget }) => setDataset(currentTarget.value)} />
					</Field>
				</div>
				<div class="row">
					<button type="submit" class="primary">
						Compare
					</button>
				</div>
			</form>
			{asked && <Loaded query={evaluation}>{(found) => <Outcome {...found} />}</Loaded>}
		</Section>
	);
}

function Outcome({ comparison, unit, testedFit }: Evaluation) {
	if (comparison === undefined) return null;
	const { verdict, summary, records, notes } = comparison;
	const scored = `Both are scored on ${formatCount(records)} test ${unit === "person" ? "persons" : "records"}.`;
	return (
		<>
			<Notice tone={TONES[verdict]}>{summary}</Notice>
			{sideBySideTable(comparison).map(({ columns, rows }) => (
				<Table
					key={columns.join()}
					label="Comparison"
					rows={rows}
					rowKey={([measure]) => String(measure)}
					filterable={false}
					columns={columns.map((title, at) => ({
						title: capitalized(title),
						cell: (row: (typeof rows)[number]) => cellText(row[at]!),
						numeric: at > 0,
					}))}
				/>
			))}
			<p class="muted">
				{[
					scored,
					"A positive gain favors this model.",
					...notes,
					...(testedFit ? [TESTED_FIT_NOTE] : []),
				].join(" ")}
			</p>
		</>
	);
}
