/**
 * Gives a category the level "other" for the values that the schema does not list. An exact analysis counts those rows
 * first, so that it has no such level without them. A private one always has it, and shows it if it exceeds the noise.
 */
import type { ExactSum, RowWeights } from "../contract/analysis.ts";
import { cachedView, carry, mapSteps, overView, type View } from "../contract/composition.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { findColumn, withOtherLevel } from "../formula/columns.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import { parseTerm, unlessInvalid } from "../formula/termNames.ts";
import { traceSet } from "../recoding/withExpressions.ts";
import { countUnitsWhere } from "../regression/smallCounts.ts";
import type { Selection } from "./selection.ts";
import type { KindWithCohort } from "./withCohort.ts";

const REVEALED =
	"for each category, the number of records or persons with a value that the schema does not list, however small";

type Keys = AnalysisSpec & { readonly formula?: string; readonly event?: string; readonly outcome?: string };

export function withOtherLevels(kind: KindWithCohort): KindWithCohort {
	const listExact = (spec: AnalysisSpec, setting: StudySetting) =>
		listCandidates(kind, spec, setting, (extended) => kind.exact(spec, extended) !== undefined);

	const noised: KindWithCohort["private"] = (spec, setting, bounds) => {
		const build = (extended: StudySetting) => kind.private!(spec, extended, bounds);
		const otherLevels = listCandidates(kind, spec, setting, (extended) => build(extended) !== undefined);
		const analysis = build(withOtherLevel(setting, otherLevels));
		if (otherLevels.length === 0) return analysis;

		const view = viewOtherLevels(setting, otherLevels);
		return {
			...analysis,
			*steps(mu) {
				const result = yield* mapSteps(analysis.steps(mu), (sum) => ({
					...sum,
					local: (table) => sum.local(view(table)),
				}));
				return { ...result, otherLevels };
			},
		};
	};
	return {
		...kind,
		...(kind.private && { private: noised }),
		reveals: (spec, setting) => [
			...kind.reveals(spec, setting),
			...(listExact(spec, setting).length > 0 ? [REVEALED] : []),
		],
		// Without unlisted values the level is empty, so the trial can always assume it.
		summed(spec, setting) {
			const names = setting.earlier ? [] : listExact(spec, setting);
			if (names.length === 0) return kind.summed(spec, setting);
			const tracing = {
				view: viewOtherLevels(setting, names),
				find: () => undefined,
				trace: Array.from<string>,
			};
			return kind.summed(spec, withOtherLevel(setting, names)).map((set) => traceSet(set, tracing));
		},
		exact(spec, setting) {
			const build = (names: readonly string[]) => kind.exact(spec, withOtherLevel(setting, names));
			const plain = build([]);
			const names = listExact(spec, setting);
			if (names.length === 0) return plain;

			const all = [plain, ...listChoices(spec, names).map(build)];
			return {
				maxSums: 2 + Math.max(...all.map(({ maxSums }) => maxSums)),
				maxLength: names.length + Math.max(...all.map(({ maxLength }) => maxLength)),
				*steps(weights) {
					// Every analysis starts with the counts of its first guard, so this count needs no round of its own.
					const steps = plain.steps(weights);
					const first = steps.next().value as ExactSum;
					const count = countExactly(names, kind.cohort(spec, setting).selection, weights);
					const [totals, carried] = yield* carry(first, count, setting.organizations.length);
					const counts = carried ?? (yield count);
					const otherLevels = names.filter((_, at) => counts[at]! > 0);
					if (otherLevels.length === 0) {
						let step = steps.next(totals);
						while (!step.done) step = steps.next(yield step.value);
						return step.value;
					}

					const view = viewOtherLevels(setting, otherLevels);
					const result = { ...(yield* overView(build(otherLevels).steps(weights), view)), otherLevels };
					const { rowWeights } = result;
					return rowWeights
						? { ...result, rowWeights: (table: StudyTable) => rowWeights(view(table)) }
						: result;
				},
			};
		},
	};
}

/**
 * Returns the categories that may get the level. An unlisted outcome or status stays missing. So does a value for which
 * the analysis has no place, as in a model with given coefficients.
 */
function listCandidates(
	kind: KindWithCohort,
	spec: Keys,
	setting: StudySetting,
	accepts: (extended: StudySetting) => boolean,
): string[] {
	const outcomes = listOutcomeNames(spec).map((name) => findColumn(setting, name));
	const categories = kind.cohort(spec, setting).columns.filter((name) => {
		const column = findColumn(setting, name);
		return column?.kind === "category" && column.levels.length > 0 && !outcomes.includes(column);
	});
	const isValid = (names: readonly string[]) => unlessInvalid(() => accepts(withOtherLevel(setting, names)));
	if (categories.length === 0 || isValid(categories)) return categories;

	const kept: string[] = [];
	for (const name of categories) if (isValid([...kept, name])) kept.push(name);
	return kept;
}

function listOutcomeNames({ formula, event, outcome }: Keys): string[] {
	const texts = [event, outcome].filter((text) => text !== undefined);
	const parts = [formula && parseFormula(formula).response, ...texts.map(parseTerm)];
	return [...texts, ...parts.flatMap((part) => (part ? namesIn(part) : [])).map(({ name }) => name)];
}

/** Returns the choices that may have the longest sums. Fewer groups may get a finer grid of times. */
function listChoices(spec: AnalysisSpec, names: readonly string[]): (readonly string[])[] {
	return [names, ...("time" in spec ? names.map((name) => [name]) : [])];
}

function viewOtherLevels(setting: StudySetting, names: readonly string[]): View {
	const extended = withOtherLevel(setting, names);
	const places = new Map(extended.columns.map((one) => [one.name, "other" in one ? one.other : undefined]));
	return cachedView((table) => {
		const known = new Map<string, Float64Array>();
		const values = (name: string) => {
			const other = places.get(name);
			if (other === undefined) return table.values(name);
			const read = () => {
				const codes = table.codes(name);
				return table.values(name).map((value, row) => (codes[row]! < 0 ? other : value));
			};
			return known.getOrInsertComputed(name, read);
		};
		return {
			...table,
			values,
			outside: (name) => (places.get(name) === undefined ? table.outside(name) : 0),
		};
	});
}

function countExactly(
	names: readonly string[],
	{ view }: Selection,
	weights: RowWeights | undefined,
): ExactSum {
	const local = (all: StudyTable) => {
		const table = view(all);
		const weight = weights?.(table);
		return Float64Array.from(names, (name) => {
			const codes = table.codes(name);
			return countUnitsWhere(table, (row) => codes[row]! < 0 && (weight?.[row] ?? 1) > 0);
		});
	};
	return { name: "unlisted", length: names.length, span: "counts", local };
}
