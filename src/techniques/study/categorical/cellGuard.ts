/**
 * Guards the cells that a term's levels form with the outcome's. A small cell's count is revealed by the guard itself,
 * and by any logistic model. So a fit is refused only if its sums would also give other values of that cell's records.
 */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Design, DesignTerm, Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import {
	factorPartitions,
	isSmall,
	nonzeroPartition,
	type Partition,
	unitsByPart,
} from "../regression/smallCounts.ts";
import { findTwoValued } from "../regression/valueGuards.ts";
import type { CategoricalDesign } from "./design.ts";
import { categoricalFindings } from "./findings.ts";

/** A partition of the rows by a factor, by interacting factors or by a number. */
interface Division extends Omit<Partition, "refuse"> {
	/** The columns that it reads. `site()` stands for itself. */
	readonly sources: ReadonlySet<string>;
}

interface Circumstances {
	/** The indices of the outcome's levels that have records, and the records of each. */
	readonly levels: readonly number[];
	readonly levelRecords: readonly number[];
	/** Whether there are weights, persons or robust errors, whose sums a small cell's records can dominate. */
	readonly isWeighted: boolean;
}

/**
 * Returns the groups of rows whose records differ in further terms, each with its units in each occupied level.
 * @throws AlthingError `study.disclosive`
 */
export function* guardCells(
	data: Guarded,
	{ outcome, exposesGroup }: CategoricalDesign,
	{ levels, levelRecords, isWeighted }: Circumstances,
): Steps<ExactSum, number[][]> {
	const { smallestCell } = data;
	const { divisions, measurements } = yield* listDivisions(data);
	if (divisions.length === 0) return [];
	const counted = yield* countCells(data, divisions, outcome.levels.length);

	// The sums of such a model are functions of its cells' counts alone.
	const all = new Set(divisions.flatMap(({ sources }) => [...sources]));
	const isTable = measurements.length === 0 && divisions.some(({ sources }) => all.isSubsetOf(sources));

	const groups = counted.map((own) => own.map((units) => levels.map((level) => units[level]!)));
	for (const [at, { subject, sources }] of divisions.entries()) {
		const isStrict = isWeighted || measurements.some((own) => sources.isSubsetOf(own));
		const exposed = groups[at]!.filter(
			(units) => isStrict || (!isTable && exposesGroup?.(units, levelRecords, smallestCell)),
		);
		const small = levels.filter((_, k) => exposed.some((units) => isSmall(units[k]!, smallestCell)));
		if (small.length > 0)
			throw categoricalFindings.refuse("study.disclosive/outcome_cells", {
				subject,
				outcome: outcome.name,
				levels: small.map((level) => outcome.levels[level]!),
				smallestCell,
			});
	}
	return isTable ? [] : groups.flat();
}

/** Also returns the sources of each column that has more than two values. Its total in a cell is more than a count. */
function* listDivisions(data: Guarded) {
	const { design } = data;
	const variables = design.terms
		.map((term, j) => ({
			...term,
			...data.terms[j]!,
			at: ({ x }: Frame, row: number) => x[row * design.terms.length + j]!,
		}))
		.slice(1);
	const numbers = variables.filter(({ isIndicator, spread }) => !isIndicator && spread > 0);
	const twoValued = yield* findTwoValued(numbers, data);
	const isTwoValued = ({ name }: DesignTerm) => twoValued.some((one) => one.name === name);
	const traceTerm = ({ columns, levels }: DesignTerm) =>
		new Set([...columns, ...levels.flatMap(({ factor }) => traceFactor(design, factor))]);

	const divisions: Division[] = [
		...factorPartitions(design).map((one) => ({
			...one,
			sources: new Set(one.factors.flatMap((factor) => traceFactor(design, factor))),
		})),
		...variables.map((one) => ({ ...nonzeroPartition(one), sources: traceTerm(one) })),
		...numbers.filter(isTwoValued).map((one) => ({
			subject: one.name,
			parts: 2,
			partOf: (frame: Frame, row: number) => Number(one.at(frame, row) > one.mean),
			sources: traceTerm(one),
		})),
	];
	return { divisions, measurements: numbers.filter((one) => !isTwoValued(one)).map(traceTerm) };
}

function traceFactor({ factors, inputs }: Design, factor: number): readonly string[] {
	const { name } = factors[factor]!;
	const columns = inputs.find((input) => input.name === name)?.columns ?? [];
	return columns.length > 0 ? columns : [name];
}

/** Returns the units by division, by part and by level of the outcome. */
function* countCells(
	{ frameOf }: Guarded,
	divisions: readonly Division[],
	levels: number,
): Steps<ExactSum, Float64Array[][]> {
	const crossed = divisions.map(({ parts, partOf }) => ({
		parts: parts * levels,
		// The part -1, which is none, stays negative.
		partOf: (frame: Frame, row: number) => partOf(frame, row) * levels + frame.y[row]!,
	}));
	const local = (table: StudyTable) =>
		Float64Array.from(crossed.flatMap((one) => [...unitsByPart(frameOf(table), one)]));
	const length = crossed.reduce((sum, { parts }) => sum + parts, 0);
	const totals = yield { name: "outcome cells", length, span: "counts", local };

	let end = 0;
	return divisions.map(({ parts }) =>
		Array.from({ length: parts }, () => {
			end += levels;
			return totals.slice(end - levels, end);
		}),
	);
}
