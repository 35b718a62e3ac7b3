/** Counts this organization's records exactly, and stores how they differ from the measurement, for its operator alone. */
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { VALUE_STEPS } from "../../../src/privacy/kernel/cells.ts";
import { type ColumnsAnswer, columnsAnswer } from "../../../src/techniques/queries/columnGrids.ts";
import type { Measuring } from "../../../src/techniques/queries/followedBy.ts";
import { mappingOf, type RegisteredDataset } from "../../data/registered.ts";
import type { JointParts } from "../agree/parts.ts";
import { bucketLabelsOf, differencesOf, ownTextsOf } from "./differences.ts";
import { firstCellsOf } from "./ownFile.ts";

/** Its outcome must not decide whether the run continues, because the other members would see that. */
export async function compareFile(
	parts: JointParts,
	dataset: RegisteredDataset,
	schema: DatasetSchema,
	{ jobId, spec }: { readonly jobId: string; readonly spec: Measuring },
	answer: ColumnsAnswer,
): Promise<void> {
	const { datasets, runs, log } = parts;
	try {
		const { totals } = await datasets.streams.sums(datasets.source(dataset), spec.query);
		const own = columnsAnswer(
			spec.query.columns,
			0,
			totals.map((sum) => sum / VALUE_STEPS),
		);
		const texts = ownTextsOf(schema, mappingOf(dataset) ?? {}, { cells: await firstCellsOf(parts, dataset) });
		const warnings = differencesOf(own, answer, spec.followedBy.label, texts);

		await runs.update(dataset.name, { warnings, bucketLabels: bucketLabelsOf(schema, texts) });
		if (warnings.length > 0)
			log.warn(
				{ job: jobId, dataset: dataset.name },
				"the units or spellings of this organization's file seem to differ from the other members'; `althing job show` has the details",
			);
	} catch (error) {
		if (datasets.streams.isStopped) throw error;
		log.warn(
			{ job: jobId, err: error },
			"could not compare this organization's file with the other members'",
		);
	}
}

/** Labels the buckets again, after a measured dataset has got another file or mapping. */
export async function labelBuckets(parts: JointParts, name: string): Promise<void> {
	const dataset = parts.datasets.require(name);
	const schema = dataset.description;
	const texts = ownTextsOf(schema, mappingOf(dataset) ?? {}, { cells: await firstCellsOf(parts, dataset) });
	await parts.runs.update(name, { bucketLabels: bucketLabelsOf(schema, texts) });
}
