/**
 * Finds how an analysis divides the levels of a registered column, by evaluating it on one made-up row for each level.
 * Nothing here reads a record.
 */
import { type CompiledDerivation, withSources } from "#src/data/derivation/compile.ts";
import { evaluate } from "#src/data/expressions/evaluate.ts";
import type { Expression } from "#src/data/expressions/expression.ts";
import { clamp } from "#src/statistics/clamp.ts";
import type { Input } from "../contract/summed.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { findColumn, formsGroups, groupingOf } from "../formula/columns.ts";

/** The code of a category's value that the schema does not list. */
const UNLISTED = -1;

/** One use of a registered column that has levels. */
export interface Coding {
	readonly column: StudyColumn;
	/** The codes that a record can have: those of the listed levels, then an unlisted value and a missing one. */
	readonly states: readonly number[];
	/** The number of levels, among which a category's unlisted values count as one. */
	readonly levelCount: number;
	/** For each state, the group that it falls in, or NaN if its rows are dropped. Undefined if the sums may separate any two. */
	readonly groups: readonly number[] | undefined;
	readonly role: Input["role"];
	/** The name of the input, or of the condition. */
	readonly name: string;
	/** Present for a condition. It is equal for conditions that select the same rows everywhere. */
	readonly conditionKey?: string;
	/** Whether the pooled counts may join a rare group with a neighbor. */
	readonly mergesRare: boolean;
}

export class Coder {
	readonly #derivation: CompiledDerivation;
	readonly #setting: StudySetting;
	readonly #registered: StudySetting;

	/** @param registered has the registered columns that the job's features leave out */
	constructor(derivation: CompiledDerivation, setting: StudySetting, registered: StudySetting) {
		this.#derivation = derivation;
		this.#setting = setting;
		this.#registered = registered;
	}

	/** @param mergesRare whether the analysis merges rare levels */
	codeInput({ name, columns, role, base, values }: Input, mergesRare: boolean): Coding[] {
		return this.#code(name, columns, (column, codes) => {
			// A function of a number can tell apart more values than its levels.
			if (values === undefined || (column.kind === "number" && base !== column.name)) {
				const isSummary = role === "tabulated" && columns[0] === column.name;
				return { role: isSummary ? role : undefined };
			}

			const groups = [...values(makeUpTable(codes, this.#setting))];
			const groupCount = new Set(groups.filter((group) => !Number.isNaN(group))).size;
			return { groups, role, mergesRare: mergesRare && role === "counted" && groupCount > 2 };
		});
	}

	codeCondition(condition: Expression, conditionKey: string): Coding[] {
		const codings = this.#code(condition.text, condition.columns, (column, codes) => {
			const holds = evaluate(condition, codes, codes.get(column.name)!.length);
			return { groups: Array.from(holds, (value) => (value === 1 ? 1 : Number.NaN)) };
		});
		return codings.map((coding) => ({ ...coding, conditionKey }));
	}

	/** @param probe is called only if the columns all follow from one registered column */
	#code(
		name: string,
		columns: readonly string[],
		probe: (column: StudyColumn, codes: ReadonlyMap<string, Float64Array>) => Partial<Coding>,
	): Coding[] {
		const { derived } = this.#derivation;
		const all = withSources(this.#derivation, columns);
		const sources = [...all.difference(derived)];
		return sources.flatMap((source) => {
			const column = findColumn(this.#setting, source) ?? findColumn(this.#registered, source);
			if (column === undefined || "isCluster" in column || !formsGroups(column)) return [];

			const listed = groupingOf(column).levels.map((level, index) =>
				column.kind === "number" ? Number(level) : index,
			);
			const states = [...listed, ...(column.kind === "category" ? [UNLISTED] : []), Number.NaN];
			const unknown = { groups: undefined, role: undefined, mergesRare: false };
			const coding = { name, column, states, levelCount: states.length - 1, ...unknown };
			if (sources.length > 1) return coding;

			const codes = new Map([[source, Float64Array.from(states) as Float64Array]]);
			for (const [one, expression] of derived)
				if (all.has(one)) codes.set(one, evaluate(expression, codes, states.length));
			return { ...coding, ...probe(column, codes) };
		});
	}
}

function makeUpTable(codes: ReadonlyMap<string, Float64Array>, setting: StudySetting): StudyTable {
	const rows = [...codes.values()][0]!.length;
	return {
		rows,
		values(name) {
			const column = findColumn(setting, name)!;
			if (!("bounds" in column)) return codes.get(name)!.map((code) => (code >= 0 ? code : Number.NaN));
			return codes.get(name)!.map((code) => (column.isUnclamped ? code : clamp(code, ...column.bounds)));
		},
		codes: (name) => codes.get(name)!,
		outside: () => 0,
		unitStarts: new Uint32Array(rows + 1).map((_, row) => row),
		organization: 0,
	};
}

/** Returns the index of a record's code among the states, or -1 for a number that is not a level. */
export function findState({ column, states }: Coding, code: number): number {
	// Adding 0 turns -0 into 0.
	const own = (column.kind === "category" ? Math.max(code, UNLISTED) : code) + 0;
	return states.findIndex((state) => Object.is(state, own));
}

/** Returns the indices of the states in the same group as this one, or none if its rows are dropped. */
export function listGroup(groups: readonly number[], state: number): number[] {
	return [...groups.keys()].filter((other) => groups[other] === groups[state]);
}

/** Whether each group has a level, and the guards count it or it is only tabulated. */
export function isUnionOfLevels({ groups, role, levelCount }: Coding): boolean {
	if (groups === undefined || role === undefined) return false;
	return groups.every((group) => Number.isNaN(group) || groups.indexOf(group) < levelCount);
}

/** Whether some group has several states. */
export function hasUnion({ groups = [] }: Coding): boolean {
	return groups.some((_, state) => listGroup(groups, state).length > 1);
}
