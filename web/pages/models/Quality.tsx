/** The final evaluation of a model: each measure beside its baseline, with warnings. */
import type { ShownMetrics } from "#src/techniques/training/evaluation/metricText.ts";
import {
	intervalNote,
	qualityRows,
	type ShownLabel,
	verdictsOn,
} from "#src/techniques/training/evaluation/qualityText.ts";
import { Notice, Section, Table } from "../../components/index.ts";

/** Shows nothing for an evaluation without full metrics. */
export function Quality({
	metrics,
	label,
	guarantee,
}: {
	readonly metrics: ShownMetrics | undefined;
	readonly label: ShownLabel | undefined;
	/** Undefined without differential privacy. */
	readonly guarantee: { readonly unit?: string | undefined } | undefined;
}) {
	const rows = metrics?.testRecords === undefined ? [] : qualityRows(metrics, label);
	if (metrics === undefined || rows.length === 0) return null;
	return (
		<Section
			title="Quality on the test set"
			description={intervalNote(metrics, { hasNoise: guarantee !== undefined, unit: guarantee?.unit, label })}
		>
			{verdictsOn(metrics, label, guarantee !== undefined).map((verdict) => (
				<Notice key={verdict} tone="warning">
					{verdict}
				</Notice>
			))}
			<Table
				label="Quality"
				rows={rows}
				rowKey={({ measure }) => measure}
				filterable={false}
				columns={[
					{ title: "Measure", cell: ({ measure }) => measure },
					{ title: "Model", cell: ({ model }) => model },
					{ title: "Baseline", cell: ({ baseline }) => baseline },
				]}
			/>
		</Section>
	);
}
