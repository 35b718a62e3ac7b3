/** Arranges a fit's coefficients for tables and forest plots: the levels of a factor under its name, the reference first. */
import type { Coefficient, CoxFit, GlmFit, Propensity } from "../contract/answer.ts";
import { designOf } from "../formula/design.ts";
import type { DesignFactor } from "../formula/types.ts";
import type { Context } from "./context.ts";

export type AnyFit = GlmFit | CoxFit | Propensity;

export type TermRow = { readonly label: string } & (
	| { readonly kind: "factor" | "reference" }
	| { readonly kind: "term" | "level"; readonly coefficient: Coefficient }
);

/** The levels of `site()` are the participants' peer ids. */
const SITE = "site()";
const PEER_ID = /12D3Koo[1-9A-HJ-NP-Za-km-z]{45}/g;

/** Replaces the peer ids in a term with the organizations' names. */
export function namedTerm(term: string, { nameOf }: Pick<Context, "nameOf">): string {
	return term.replace(PEER_ID, (peer) => nameOf(peer));
}

export function termRows(fit: AnyFit, context: Context): TermRow[] {
	const { setting, spec } = context;
	const design = designOf(fit.formula, setting, { survival: fit.kind === "cox", reference: spec.reference });
	// A numeric column can have the name of a reference level's term, such as `stage1`.
	const numeric = new Set(design.terms.flatMap(({ name, levels }) => (levels.length === 0 ? [name] : [])));
	const terms = new Set(fit.coefficients.flatMap(({ term }) => (numeric.has(term) ? [] : [term])));
	const owners = fit.coefficients.map(({ term }) =>
		design.factors.find((factor) => terms.has(term) && isLevelOf(factor, term)),
	);
	return fit.coefficients.flatMap((coefficient, at): TermRow[] => {
		const factor = owners[at];
		if (factor === undefined)
			return [{ kind: "term", label: namedTerm(coefficient.term, context), coefficient }];
		const label = namedTerm(coefficient.term.slice(factor.name.length), context);
		const level: TermRow = { kind: "level", label, coefficient };
		if (owners[at - 1] === factor) return [level];
		const reference = referenceOf(factor, fit);
		const hasReference = reference !== undefined && !terms.has(factor.name + reference);
		return [
			{ kind: "factor", label: factor.name },
			...(hasReference ? [{ kind: "reference", label: namedTerm(reference, context) } as const] : []),
			level,
		];
	});
}

function isLevelOf({ name, levels }: DesignFactor, term: string): boolean {
	if (!term.startsWith(name)) return false;
	return name === SITE ? !term.includes(":") : levels.includes(term.slice(name.length));
}

/** A reference names the factor's column, which a factor such as `factor(grade)` only contains. */
function referenceOf({ name, levels }: DesignFactor, { references }: AnyFit): string | undefined {
	const isArgument = (column: string) => name.replaceAll("`", "").replace(/^\w+\(|[,)].*$/g, "") === column;
	const own =
		references.find(({ column }) => column === name) ??
		references.find(({ column, level }) => isArgument(column) && levels.includes(level));
	return own?.level;
}
