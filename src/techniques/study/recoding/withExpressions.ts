/** Lets a kind that names columns take expressions. The kind itself sees them as further columns. */
import type { NoisedSum } from "../contract/analysis.ts";
import { mapSteps, overView, type View } from "../contract/composition.ts";
import type { AnalysisKind, AnalysisSpec, Need } from "../contract/kind.ts";
import type { Quantity, Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { type ComputedColumn, listComputedColumns, viewComputed, withColumns } from "./computedColumns.ts";

interface Extension {
	readonly setting: StudySetting;
	readonly view: View;
	find(name: string | undefined): ComputedColumn | undefined;
	/** Replaces the computed columns with those that they read. */
	trace(names: readonly string[]): string[];
}

/** Returns undefined if the analysis has no expression. */
function extend(spec: AnalysisSpec, setting: StudySetting): Extension | undefined {
	const computed = listComputedColumns(spec, setting);
	if (computed.length === 0) return undefined;
	const find = (name: string | undefined) => computed.find(({ column }) => column.name === name);
	return {
		setting: withColumns(setting, computed),
		view: viewComputed(computed, setting),
		find,
		trace: (names) => [...new Set(names.flatMap((name) => find(name)?.sources ?? name))],
	};
}

export function withExpressions(kind: AnalysisKind): AnalysisKind {
	const settingOf = (spec: AnalysisSpec, setting: StudySetting) => extend(spec, setting)?.setting ?? setting;
	const noised: AnalysisKind["private"] = (spec, setting, bounds) => {
		const extension = extend(spec, setting);
		const analysis = kind.private!(spec, extension?.setting ?? setting, bounds);
		if (extension === undefined) return analysis;
		const viewSum = (sum: NoisedSum): NoisedSum => ({
			...sum,
			local: (table) => sum.local(extension.view(table)),
		});
		return { ...analysis, steps: (mu) => mapSteps(analysis.steps(mu), viewSum) };
	};
	return {
		...kind,
		...(kind.private && { private: noised }),
		resolved: (spec, setting) => kind.resolved?.(spec, settingOf(spec, setting)) ?? spec,
		reveals: (spec, setting) => kind.reveals(spec, settingOf(spec, setting)),
		foresee: (spec, setting, prospect) => kind.foresee?.(spec, settingOf(spec, setting), prospect) ?? [],
		columns(spec, setting) {
			const extension = extend(spec, setting);
			const columns = kind.columns(spec, extension?.setting ?? setting);
			return extension?.trace(columns) ?? columns;
		},
		...(kind.needs && {
			needs(spec, setting) {
				const extension = extend(spec, setting);
				const needs = kind.needs!(spec, extension?.setting ?? setting);
				return extension ? needs.map((need) => traceNeed(need, extension)) : needs;
			},
		}),
		exact(spec, setting) {
			const extension = extend(spec, setting);
			const analysis = kind.exact(spec, extension?.setting ?? setting);
			if (extension === undefined) return analysis;
			return { ...analysis, steps: (weights) => overView(analysis.steps(weights), extension.view) };
		},
		summed(spec, setting) {
			const extension = extend(spec, setting);
			const sets = kind.summed(spec, extension?.setting ?? setting);
			return extension ? sets.map((set) => traceSet(set, extension)) : sets;
		},
	};
}

function traceNeed(need: Need, { view, find, trace }: Extension): Need {
	return {
		...need,
		...(need.columns && { columns: trace(need.columns) }),
		...(need.cause === "not_a_level" && find(need.subject) && { cause: "not_finite", isGrouping: false }),
		values: (table) => need.values(view(table)),
	};
}

/** A computed column is the submitter's expression, so the trial must not take it for a registered one. */
export function traceSet(set: Summed, { view, find, trace }: Omit<Extension, "setting">): Summed {
	const traceQuantity = (quantity: Quantity): Quantity => ({
		...quantity,
		column: find(quantity.column) ? undefined : quantity.column,
		columns: quantity.columns && trace(quantity.columns),
		cut: quantity.cut && { ...quantity.cut, whole: traceQuantity(quantity.cut.whole) },
		values: (table) => quantity.values(view(table)),
	});
	const { columns, by = [], quantities, inputs = [] } = set;
	const summarized = trace(columns.filter((name) => !by.includes(name)));
	const others = columns.filter((name) => !inputs.some((input) => input.columns.includes(name)));
	return {
		...set,
		columns: trace(columns),
		by: trace(by).filter((name) => !summarized.includes(name)),
		quantities: quantities.map(traceQuantity),
		inputs: [
			...inputs.map(({ values, ...input }) => ({
				...input,
				columns: trace(input.columns),
				base: find(input.base) ? find(input.base)!.base : input.base,
				values: values && ((table: Parameters<View>[0]) => values(view(table))),
			})),
			...others.map((name) => ({ name, columns: trace([name]) })),
		],
	};
}
