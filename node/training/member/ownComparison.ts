/** Counts this organization's records exactly, and stores how they differ from the measurement, for its operator alone. */
import type { Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { type ColumnsAnswer, columnsAnswer } from "#src/techniques/queries/columnGrids.ts";
import type { Measuring } from "#src/techniques/queries/followedBy.ts";
import { type Proposal, readProposal } from "#src/techniques/queries/proposal.ts";
import { mappingOf, type RegisteredDataset } from "../../data/registered.ts";
import { matchFile, type SeenFile } from "../match/matchFile.ts";
import { describeCoarseRange } from "../match/ranges.ts";
import type { JointParts } from "../runs/parts.ts";
import { collectOwnTexts, findDifferences, listBucketLabels } from "./differences.ts";
import { countFirstCells } from "./ownFile.ts";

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
		const mapping = mappingOf(dataset) ?? {};
		const cells = await countFirstCells(parts, dataset);
		const texts = collectOwnTexts(schema, mapping, { cells });
		const proposal = readProposal(spec)!;
		const { ranges, warnings: others } = findDifferences(own, answer, proposal, texts);
		const warnings = [...describeUnits({ ...proposal, ranges }, cells, mapping), ...others];

		await runs.update(dataset.name, { warnings, bucketLabels: listBucketLabels(schema, texts) });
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

/** The warnings are stored and shown to privacy officers, so they leave out the file's own percentiles. */
export function describeUnits(others: Proposal, cells: SeenFile["cells"], mapping: Mapping): string[] {
	const { mismatches } = matchFile(others, { header: [...cells.keys()], cells }, { mapping });
	return mismatches.flatMap(({ code, column, conversion, range, expectedRange }) => {
		if (range === undefined || expectedRange === undefined) return [];
		// Another member's unit stretches the others' range over this one.
		if (code === "other_range" && range.median >= expectedRange.low && range.median <= expectedRange.high)
			return [];
		const name = JSON.stringify(column);
		const { factor = "F", offset = 0 } = (code === "other_unit" && conversion) || {};
		const entry = `factor: ${factor}${offset === 0 ? "" : `, offset: ${offset}`}`;
		return `Column ${name} has a different range here than at the other members, where it is ${describeCoarseRange(expectedRange)}. If its unit differs, convert it with the mapping \`${name}: { ${entry} }\`.`;
	});
}

/** Labels the buckets of a dataset whose file or mapping has changed. */
export async function labelBuckets(parts: JointParts, name: string): Promise<void> {
	const dataset = parts.datasets.require(name);
	const schema = dataset.description;
	const texts = collectOwnTexts(schema, mappingOf(dataset) ?? {}, {
		cells: await countFirstCells(parts, dataset),
	});
	await parts.runs.update(name, { bucketLabels: listBucketLabels(schema, texts) });
}
