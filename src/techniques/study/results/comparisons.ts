/** Decides what each analysis must hide because of the others in its study, and of those that the node has shown before. */
import { compileDerivation, withSources } from "#src/data/derivation/compile.ts";
import { derivationKeysOf } from "#src/data/derivation/effectiveSchema.ts";
import type { AnalysisAnswer } from "../contract/answer.ts";
import type { CellCounts, Rules } from "../contract/printedCounts.ts";
import { kindOf } from "../job/analyses.ts";
import { recallSetting } from "../job/storedSetting.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { addSources } from "../presentation/groupCounts.ts";
import { type BoundedTotals, boundTotals } from "../presentation/printedTotals.ts";
import { restoreSetting } from "../recoding/computedColumns.ts";
import { digestOf } from "../trial/digest.ts";
import { type Candidate, findNear, listCandidates, type Near } from "./nearFits.ts";

/** The node stores this with its exact counts, and never sends it anywhere. A refused analysis has none. */
export interface Comparison extends BoundedTotals {
	/** Equal for repetitions of an analysis on the same records. */
	readonly key: string;
	readonly rules: Omit<Rules, "setting" | "isPrivate">;
	readonly near?: Near | undefined;
	/** What it shows with all digits. */
	readonly exact: readonly Candidate[];
	readonly cells?: CellCounts | undefined;
}

export type Comparisons = readonly (Comparison | null)[];

/** @param shown the studies that the node has shown of these records, oldest first. They keep what they showed */
export function compareAnalyses(
	job: ResolvedStudyJob,
	analyses: readonly AnalysisAnswer[],
	shown: readonly {
		readonly job: string;
		readonly comparisons: Comparisons;
		readonly isPart: boolean;
	}[] = [],
	firstUnread?: string,
): Comparisons {
	const [setting, isPrivate] = [recallSetting(job), job.privacy.mechanism !== "none"];
	// The version that ran a stored study has shown it without regard to any job but its own parts.
	const compared = shown.filter(({ isPart }) => isPart || setting.earlier === undefined);
	const unreadJob = isPrivate || setting.earlier ? undefined : firstUnread;
	const derivation = digestOf(derivationKeysOf(job.data.description));
	const common = { setting, isPrivate, unreadJob, derivation, listSources: buildSourceLister(job) };
	// A private analysis adds nothing to what a reader can subtract, and neither does a rounded repetition.
	const earlier = compared.flatMap(({ job, comparisons }) =>
		comparisons.flatMap((one, at) => (one?.printed || one?.exact.length ? { ...one, job, at } : [])),
	);
	const own = analyses.flatMap((result, at) => {
		if ("refused" in result) return [];
		const spec = job.analyses[at]!;
		const rules = { ...common, setting: restoreSetting(setting, spec, result) };
		const counts = addSources(kindOf(result).smallCells.listCounts(result, rules), rules);
		const candidates = listCandidates(result, spec, counts, rules);
		const key = digestOf([spec, job.smallestCell, result.flow, counts, candidates]);
		const first = earlier.find((one) => one.key === key);
		return { at, result, spec, counts, candidates, key, first, columns: rules.setting.columns };
	});
	const totals = boundTotals(own, earlier, common);

	// A Table 1 that is still held may hide anything.
	const isEarly = job.partOf !== undefined;
	const hasNearSets = isEarly || totals.some(({ bounds }) => bounds.size !== undefined);
	const near = findNear(own, earlier, { ...common, hasNearSets });

	const comparisons: (Comparison | null)[] = analyses.map(() => null);
	for (const [turn, { at, key, first, counts, candidates }] of own.entries()) {
		// What was shown after an analysis must not change its repetition.
		const before = earlier.slice(0, first && earlier.indexOf(first));
		const listHidden = (field: "hiddenColumns" | "hiddenMissing") => [
			...new Set([
				...[...before, ...own.map((one) => one.counts)].flatMap(({ cells }) => cells?.[field] ?? []),
				...(isEarly ? own.flatMap(({ columns }) => columns.map(({ name }) => name)) : []),
			]),
		];
		const rules = {
			hasNearSets: hasNearSets || near.has(at),
			hiddenColumns: listHidden("hiddenColumns"),
			hiddenMissing: listHidden("hiddenMissing"),
			externalRecords: counts.externalRecords,
			anchors: totals[turn]!.anchors,
		};
		// A table rounds its own means, and the gate rounds any other result.
		const reason = counts.averaged ? undefined : near.get(at);
		const isRounded = counts.averaged ? rules.hasNearSets : near.has(at);
		const exact = isRounded ? [] : candidates;
		comparisons[at] = { ...totals[turn]!, key, rules, near: reason, exact, cells: counts.cells };
	}
	return comparisons;
}

function buildSourceLister({ data }: ResolvedStudyJob): NonNullable<Rules["listSources"]> {
	const { from, columns: derived } = data.description.derivation ?? {};
	const compiled = derived?.length ? compileDerivation({ from: from!, columns: derived }) : undefined;
	return (columns) => {
		const read = compiled ? withSources(compiled, columns) : new Set(columns);
		return [...read].filter((name) => !compiled?.derived.has(name)).sort();
	};
}
