/** The last sum of an exact analysis. It counts the rows that were left out, by step and by cause. */
import { addTerms } from "#src/statistics/exactSummation.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { AnalysisResult, CohortFlow, DropReason } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import type { Need } from "../contract/kind.ts";
import { type Scans, valuesFrom } from "../contract/scan.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { isSmall, unitsByPart, unitsTogether } from "../regression/smallCounts.ts";
import { KEPT, type Selection } from "./selection.ts";

export interface Cohort {
	readonly setting: StudySetting;
	readonly selection: Selection;
	/** The columns that the analysis reads. */
	readonly columns: readonly string[];
	readonly needs: readonly Need[];
}

/** The rows that one step or cause leaves out. */
interface Part {
	readonly index: number;
	readonly records: number;
	readonly units: number;
}

/** The rows that a result describes. */
type Analyzed = Pick<AnalysisResult, "records"> & { readonly sites?: readonly object[] };

/** The numbers of complete rows, of ties and of organizations with a complete row. */
const CLOSING_COUNTS = 3;

export function flowLength(cohort: Cohort): number {
	return 2 * (cohort.selection.stepCount + reasonsOf(cohort).length) + CLOSING_COUNTS;
}

function excludedAmong(sites: readonly object[] = []): number[] {
	return sites.flatMap((site, at) => ("excluded" in site ? [at] : []));
}

/** @param result is needed only if the analysis may exclude sites */
export function* sumFlow(cohort: Cohort, result?: Analyzed): Steps<ExactSum, Float64Array> {
	const length = flowLength(cohort);
	const excludedSites = excludedAmong(result?.sites);
	function* scans(): Scans<Float64Array> {
		const { sums } = yield {
			sums: length - 1,
			add: (block, tally) => addTerms(tally.sums, countsIn(cohort, block, excludedSites)),
		};
		return Float64Array.from([...sums, Number(sums.at(-2)! > 0)]);
	}
	return yield { name: "cohort flow", length, span: "counts", ...valuesFrom(scans) };
}

/** @param totals from {@link sumFlow} */
export function readFlow(
	cohort: Cohort,
	{ records: analyzed, sites }: Analyzed,
	totals: Float64Array,
): { flow: CohortFlow; contributors: number; warnings: Finding[] } {
	const { setting, selection } = cohort;
	const [complete = 0, ties = 0, contributors = 0] = totals.subarray(-CLOSING_COUNTS);
	const steps = partsIn(totals.subarray(0, 2 * selection.stepCount));
	const causes = partsIn(totals.subarray(2 * selection.stepCount, -CLOSING_COUNTS));
	const selected = complete + recordsIn(causes);
	const reasons = [...reasonsOf(cohort), { cause: "other" } as const];
	// A method may drop further rows, or keep incomplete ones.
	const explained = analyzed <= complete ? orderOfChecks(cohort).map((index) => causes[index]!) : [];
	const atExcludedSites = causes.slice(-1).filter(({ records }) => records > 0);
	const other = selected - recordsIn([...atExcludedSites, ...explained]) - analyzed;
	const found = [
		...explained,
		{ index: reasons.length - 1, records: other, units: setting.hasPersons ? 1 : other },
	].filter(({ records }) => records > 0);

	const exclusions = withoutSmall(steps, setting).map((group) => ({
		steps: group.length,
		records: isFew(group, setting) ? null : recordsIn(group),
	}));
	// Joining would not hide the records of excluded sites, since the result has the others' dropped records.
	const dropped = [...atExcludedSites.map((part) => [part]), ...withoutSmall(found, setting)].map(
		(group) => ({
			reasons: group.map(({ index }) => reasons[index]!),
			records: recordsIn(group),
			...(setting.hasPersons && isFew(group, setting) && { hasFewPersons: true as const }),
		}),
	);
	const isHidden = exclusions.some(({ records }) => records === null);
	return {
		flow: { records: isHidden ? null : selected + recordsIn(steps), exclusions, selected, dropped },
		contributors,
		warnings: [
			...(excludedAmong(sites).length > 0 ? [] : absenceWarnings(contributors, setting.organizations.length)),
			...found.flatMap(({ index }) => lossWarnings(reasons[index]!)),
			...(ties > 0 ? [createFinding("study.tied_rows")] : []),
		],
	};
}

/** Two for each column, one for each need, and last the exclusion of a site. */
function reasonsOf({ columns, needs }: Cohort): DropReason[] {
	return [
		...columns.flatMap((subject): DropReason[] => [
			{ cause: "missing", subject },
			{ cause: "unlisted", subject },
		]),
		...needs.map(({ cause, subject }) => ({ cause, subject })),
		{ cause: "excluded_site" },
	];
}

/** Returns the indices of the reasons in the order in which {@link reasonsIn} tries them. */
function orderOfChecks({ columns, needs }: Cohort): number[] {
	const checks = needs.flatMap((need, index) => [
		...sourcesOf(need, columns).flatMap((at) => [2 * at, 2 * at + 1]),
		2 * columns.length + index,
	]);
	return [...new Set(checks)];
}

function sourcesOf(need: Need, columns: readonly string[]): number[] {
	return [...columns.keys()].filter((at) => need.columns?.includes(columns[at]!) ?? true);
}

function countsIn(cohort: Cohort, block: StudyTable, excludedSites: readonly number[]): number[] {
	const { selection } = cohort;
	const { steps, ties } = selection.stepsOf(block);
	const selected = selection.view(block);
	const reasons = reasonsIn(cohort, selected);
	if (excludedSites.includes(block.organization)) reasons.fill(reasonsOf(cohort).length - 1);
	return [
		...rowsAndUnits(block, steps, selection.stepCount),
		...rowsAndUnits(selected, reasons, reasonsOf(cohort).length),
		reasons.filter((reason) => reason === KEPT).length,
		ties,
	];
}

/** Returns the index of each row's reason, or {@link KEPT}. A row counts under the first need that it fails. */
function reasonsIn({ columns, needs }: Cohort, table: StudyTable): Int32Array {
	const reasons = new Int32Array(table.rows).fill(KEPT);
	const values = columns.map((name) => table.values(name));
	const codes = columns.map((name) => table.codes(name));
	for (const [index, need] of needs.entries()) {
		const own = need.values(table);
		const sources = sourcesOf(need, columns);
		for (let row = 0; row < table.rows; row++) {
			if (reasons[row] !== KEPT || Number.isFinite(own[row])) continue;
			const empty = sources.find((at) => Number.isNaN(values[at]![row]));
			if (empty === undefined) reasons[row] = 2 * columns.length + index;
			else reasons[row] = 2 * empty + Number(!Number.isNaN(codes[empty]![row]));
		}
	}
	return reasons;
}

function rowsAndUnits(table: StudyTable, partOfRow: Int8Array | Int32Array, parts: number): number[] {
	const rows = new Float64Array(parts);
	for (const part of partOfRow) if (part !== KEPT) rows[part]!++;
	return [...rows, ...unitsByPart(table, { parts, partOf: (_, row) => partOfRow[row]! })];
}

function partsIn(totals: Float64Array): Part[] {
	const length = totals.length / 2;
	return Array.from({ length }, (_, index) => ({
		index,
		records: totals[index]!,
		units: totals[length + index]!,
	}));
}

function recordsIn(parts: readonly Part[]): number {
	return sumOf(parts.map(({ records }) => records));
}

function isFew(parts: readonly Part[], setting: StudySetting): boolean {
	const units = parts.map((part) => part.units);
	return isSmall(unitsTogether(units, setting.hasPersons), setting.smallestCell);
}

/** Joins each small part with its neighbors. A group stays small only if it holds all parts. */
function withoutSmall(parts: readonly Part[], setting: StudySetting): Part[][] {
	const groups: Part[][] = [];
	for (const part of parts) {
		if (isFew(groups.at(-1) ?? [], setting)) groups.at(-1)!.push(part);
		else groups.push([part]);
	}
	while (groups.length > 1 && isFew(groups.at(-1)!, setting)) groups.push(groups.splice(-2).flat());
	return groups;
}

function absenceWarnings(contributors: number, organizations: number): Finding[] {
	if (contributors >= organizations) return [];
	return [createFinding("study.absent_organizations", { contributors, organizations })];
}

/** Warns of rows that had all their values. */
function lossWarnings({ cause, subject }: DropReason): Finding[] {
	if (cause === "not_a_level") return [createFinding("study.not_a_level/dropped", { column: subject! })];
	return cause === "not_finite" ? [createFinding("study.not_finite", { term: subject! })] : [];
}
