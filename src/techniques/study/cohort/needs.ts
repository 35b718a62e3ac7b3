/** What an analysis needs of a row, from which the cohort flow tells why a row was dropped. */
import type { Need } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn, type Grouping, SITE } from "../formula/columns.ts";
import { modelOf } from "../formula/model.ts";
import { parseFormula } from "../formula/parse.ts";
import { startsTooLate } from "../formula/response.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { columnsIn } from "../formula/variables.ts";

export function valueIn(column: string): Need {
	return { subject: column, columns: [column], cause: "not_finite", values: (table) => table.values(column) };
}

export function levelIn({ name, values }: Grouping): Need {
	return { subject: name, columns: [name], cause: "not_a_level", values, isGrouping: true };
}

export function weightIn(subject: string, weightsOf: Need["values"]): Need {
	const values: Need["values"] = (table) => weightsOf(table).map((weight) => (weight > 0 ? 1 : Number.NaN));
	return { subject, columns: [subject], cause: "no_weight", values };
}

function startBefore(horizon: number, { name, values }: Pick<Grouping, "name" | "values">): Need {
	return {
		subject: name,
		columns: [],
		cause: "after_horizon",
		values: (table) => values(table).map((start) => (startsTooLate(start, horizon) ? Number.NaN : 0)),
	};
}

/** Follows the rules of formula/frame.ts. */
export function needsOf(
	design: Design,
	setting: StudySetting,
	statedOffset?: string,
	statedResponse?: DesignOptions["response"],
): Need[] {
	const { response, time, start, variables, strata, offset, weights, removed } = modelOf(
		design.formula,
		setting,
		{
			survival: design.time !== undefined,
			binary: design.response.levels !== undefined,
			...(design.response.hasTrials ? { takesTrials: true } : { weights: design.weights?.name }),
			offset: statedOffset,
			response: statedResponse,
		},
	);
	const horizon = design.start?.horizon;
	const finite = ({ name, columns, values }: Pick<Need, "columns" | "values"> & { name: string }): Need => ({
		subject: name,
		...(columns && { columns }),
		cause: "not_finite",
		values,
	});
	const columns = columnsIn(parseFormula(design.formula).response, setting);
	return [
		...(time ? [...time.faults.needs, finite({ ...time, columns })] : []),
		...(start ? [{ ...finite({ ...start, columns }), cause: "bad_start" } as const] : []),
		...(start && horizon !== undefined ? [startBefore(horizon, start)] : []),
		{ ...finite({ ...response, columns }), ...(response.levels && { cause: "not_a_level" }) },
		...[...variables, ...strata].map((one) => {
			if (!("levels" in one) || one.base === undefined) return finite(one);
			const hasLevels = one.column !== undefined || findColumn(setting, one.base)?.kind === "number";
			return hasLevels ? levelIn({ ...one, name: one.base }) : finite(one);
		}),
		...(offset ? [finite(offset)] : []),
		...(weights ? [weightIn(weights.name, weights.values)] : []),
		...[design.grouping, design.errorClusters].flatMap((name) =>
			name === undefined || name === SITE ? [] : valueIn(name),
		),
		...removed.map(({ values }) => finite({ name: "a removed term", values })),
	];
}
