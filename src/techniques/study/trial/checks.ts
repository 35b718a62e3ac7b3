/** Runs all checks on some analyses of a study. */
import type { RegisteredSchema } from "#src/data/schema.ts";
import { Census } from "./census.ts";
import { type Exposure, type Finding, isAccepted } from "./findings.ts";
import { findGroupCopies } from "./groupCopies.ts";
import { findIdentifying } from "./identifying.ts";
import { findLeverages } from "./leverage.ts";
import type { Measured } from "./memory.ts";
import { findSplitMerges } from "./mergedLevels.ts";
import { findNearCopies } from "./nearCopies.ts";
import { findNearTimes } from "./nearTimes.ts";
import { findOverlaps } from "./overlaps.ts";
import type { TriedJob } from "./parts.ts";
import type { Reader } from "./records.ts";
import { findNearSets, findSmallSets } from "./rowSets.ts";
import { findSpreadScenarios } from "./scenarios.ts";
import { measure } from "./sizes.ts";
import { isRegistered } from "./values.ts";

export interface TriedDataset extends Measured {
	readonly schema: RegisteredSchema;
	readonly reader: Reader;
}

interface Checked {
	readonly census: Census;
	/** Uses of marked columns and of dates, which no earlier acceptance covers. */
	readonly identifying: readonly string[];
	readonly findings: readonly Finding[];
}

/**
 * @param accepted returns what persons have accepted. It is called only if there is a finding
 * @throws AlthingError `study.trial_unfinished`, `data.*`
 */
export async function checkStudy(
	study: TriedJob,
	others: readonly TriedJob[],
	{ schema, records, sizes, reader }: TriedDataset,
	accepted: () => Promise<readonly Exposure[]>,
): Promise<Checked> {
	const { requireTime } = reader;
	const parts = [study, ...others].flatMap((job) => job.parts);
	await records.run(reader, measure(parts, sizes, requireTime));
	const census = new Census(parts, { ...study.setting, ...records.survey!, sizes, requireTime });

	const [identifying, small, near, allCopies, allLeverages, merges, spreads, groupCopies, times] =
		await records.run(
			reader,
			findIdentifying(study, schema, census),
			findSmallSets(census),
			findNearSets(census),
			findNearCopies(census),
			findLeverages(census),
			findSplitMerges(census),
			findSpreadScenarios(census),
			findGroupCopies(census),
			findNearTimes(census),
		);

	const unaccepted = async <One extends Finding>(findings: One[]) => {
		const known = findings.length > 0 ? await accepted() : [];
		return findings.filter((finding) => !isAccepted(finding, known));
	};
	// A plainer finding stands in for a more involved one, but only if it is shown.
	const sets = await unaccepted([...small, ...near]);
	const overlaps =
		sets.length > 0 ? [] : await unaccepted((await records.run(reader, findOverlaps(census)))[0]);
	const copies = await unaccepted(allCopies);
	const named = new Set(
		copies.flatMap(({ values }) => values.flatMap((value) => (isRegistered(value) ? [] : value.key))),
	);
	const leverages = await unaccepted(
		allLeverages.filter(({ values }) => !values.some(({ key }) => named.has(key))),
	);

	const plain = [
		...sets,
		...overlaps,
		...copies,
		...leverages.filter(({ group }) => group === undefined),
		...(await unaccepted([...merges, ...spreads, ...times])),
	];
	// What singles out units among all rows usually does so in their groups too, and one approval covers both.
	const grouped = [...(await unaccepted(groupCopies)), ...leverages.filter(({ group }) => group)];
	const findings = [...plain, ...grouped.filter((one) => !isAccepted(one, plain))];
	return { census, identifying, findings };
}
