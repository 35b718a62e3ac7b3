/** Describes a fit's design, so that a client can build R's terms and model frame. It follows from the schema and the answer. */
import type { Fit } from "../contract/answer.ts";
import type { Expression } from "../contract/modelTerms.ts";
import { findColumn, SITE } from "../formula/columns.ts";
import { matchDesign } from "../terms/describeTerms.ts";
import { placesOfTerms } from "../terms/jointTests.ts";
import type { Context } from "./context.ts";
import { SITE_LEVEL } from "./siteOrder.ts";
import { designOfFit } from "./termRows.ts";

type FitDesign = {
	/** The formula's terms in R's order, each with the indices of its coefficients. */
	readonly terms: readonly { readonly term: string; readonly coefficients: readonly number[] }[];
	/** The levels are those that have records, with the reference first. `column` is the one whose values they are. */
	readonly factors: readonly {
		readonly name: string;
		readonly levels: readonly string[];
		readonly column?: string;
		/** Present if the factor is recoded. It computes the index of a row's level. */
		readonly code?: Expression;
	}[];
	/** The columns that the terms read, with all of a category's levels in the schema. */
	readonly columns: readonly {
		readonly name: string;
		readonly kind: string;
		readonly levels?: readonly string[];
	}[];
};

/** Returns undefined unless each column of the design has one coefficient in each equation. */
export function describeDesign(whole: Fit, context: Context): FitDesign | undefined {
	const equations = splitEquations(whole);
	const fit = equations[0]!;
	const sites = listSites(fit);
	const setting = sites.length < 2 ? context.setting : { ...context.setting, organizations: sites };
	const design = matchDesign(designOfFit(fit, { ...context, setting }), fit);
	if (design === undefined) return undefined;

	const names = new Set(design.terms.flatMap(({ columns }) => columns));
	return {
		terms: [...placesOfTerms(design, fit)].map(([term, places]) => ({
			term,
			coefficients: equations.flatMap((_, at) => places.map((place) => at * fit.coefficients.length + place)),
		})),
		factors: design.factors.map(({ name, levels, column, code }) => ({
			name,
			levels,
			...(column && { column: column.name }),
			...(code !== undefined && { code }),
		})),
		columns: [...names].map((name) => {
			const column = findColumn(context.setting, name)!;
			return { name, kind: column.kind, ...(column.kind === "category" && { levels: column.levels }) };
		}),
	};
}

/** Returns the levels of `site()`, for which a presentation's setting has only placeholders. */
function listSites({ references, coefficients }: Fit): string[] {
	const reference = references.flatMap(({ column, level }) => (column === SITE ? level : []));
	return [
		...new Set([...reference, ...coefficients.flatMap(({ term }) => SITE_LEVEL.exec(term)?.[0] ?? [])]),
	];
}

/** A multinomial fit repeats the design for each level of its outcome, which starts the names of its coefficients. */
function splitEquations(fit: Fit): Fit[] {
	const byLevel = Map.groupBy(fit.coefficients, (one) => ("level" in one ? `${one.level}:` : ""));
	return [...byLevel].map(([prefix, own]) => ({
		...fit,
		coefficients: own.map((one) => ({ ...one, term: one.term.slice(prefix.length) })),
	}));
}
