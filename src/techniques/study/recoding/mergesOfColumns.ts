/** Finds the levels of a tabulated column that the study merges elsewhere. Their total and one of them would give the other. */
import { compileDerivation } from "#src/data/derivation/compile.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import type { Input } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { Coder, type Coding } from "./codings.ts";
import { groupLevels } from "./smallLevels.ts";

/** A variable of an analysis, and whether that analysis has `smallLevels: merge`. */
type Use = Input & { readonly mergesRare: boolean };

interface Study {
	readonly schema: DatasetSchema;
	readonly setting: StudySetting;
	/** The setting of the registered schema. */
	readonly registered: StudySetting;
	readonly uses: readonly Use[];
}

export function listUses(
	kind: Pick<AnalysisKind, "summed">,
	spec: AnalysisSpec,
	setting: StudySetting,
): Use[] {
	const inputs = kind.summed(spec, setting).flatMap((set) => set.inputs ?? []);
	return inputs.map((input) => ({ ...input, mergesRare: spec.smallLevels !== undefined }));
}

/** Implements {@link StudySetting.listMergedLevels}. */
export function listMergedLevels(
	{ schema: { derivation }, setting, registered, uses }: Study,
	{ name, levels }: { readonly name: string; readonly levels: readonly string[] },
	units: readonly number[],
): number[][] {
	const own = uses.find((use) => use.role === "tabulated" && use.name === name);
	if (own === undefined) return [];
	const compiled = derivation ? compileDerivation(derivation) : { derived: new Map(), where: undefined };
	const coder = new Coder(compiled, setting, registered);

	const [coding] = coder.codeInput(own, false);
	const isNumber = findColumn(setting, name)?.kind === "number";
	const values = coding?.groups ?? (coding?.column.name === name ? coding.states : []);
	const levelOfState = values.map((value) => (isNumber ? levels.map(Number).indexOf(value) : value));

	/** Returns the group of each level, or undefined if the variable does not keep the levels whole. */
	function regroup(use: Use): number[] | undefined {
		// A use also lists the level "other", which the table has only if some value is unlisted.
		if (
			JSON.stringify([use.columns, use.levels?.slice(0, levels.length)]) ===
			JSON.stringify([own!.columns, levels])
		)
			return [...levels.keys()];
		const other = coder.codeInput(use, false).find(({ column }) => column.name === coding?.column.name);
		return other && groupByLevel(levelOfState, other, levels.length);
	}

	return uses.flatMap((use) => {
		const groups = use.role === undefined ? undefined : regroup(use);
		if (groups === undefined) return [];
		const members = Array.from({ length: Math.max(-1, ...groups) + 1 }, (_, group) =>
			[...groups.keys()].filter((level) => groups[level] === group),
		);
		const totals = Float64Array.from(members, (own) => own.reduce((sum, level) => sum + units[level]!, 0));
		const joined = use.mergesRare && use.role === "counted" ? groupLevels(totals, setting.smallestCell) : [];
		return [...members, ...joined.map((own) => own.flatMap((group) => members[group]!))];
	});
}

/** Numbers the other coding's groups from 0, in their order. A level that it drops gets -1. */
function groupByLevel(
	levelOfState: readonly number[],
	{ groups }: Coding,
	levels: number,
): number[] | undefined {
	if (groups === undefined) return undefined;
	const distinct = [...new Set(groups)].filter((group) => !Number.isNaN(group)).sort((a, b) => a - b);
	const byLevel = Array.from({ length: levels }, (_, level) => [
		...new Set(groups.filter((_, state) => levelOfState[state] === level)),
	]);
	return byLevel.some(({ length }) => length > 1)
		? undefined
		: byLevel.map(([group]) => distinct.indexOf(group!));
}
