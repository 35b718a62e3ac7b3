/** Arranges a fit's coefficients for tables and forest plots: the levels of a factor under its name, the reference first. */
import type { Coefficient, Fit, HypothesisTest } from "../contract/answer.ts";
import { SITE } from "../formula/columns.ts";
import { buildTermsDesign } from "../formula/design.ts";
import { findYesNoColumn, nameLevel, YES_NO } from "../formula/levelNames.ts";
import { quotedName } from "../formula/syntax.ts";
import { findFactorColumn, isCondition } from "../formula/termNames.ts";
import type { DesignFactor } from "../formula/types.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { isSurvival } from "../siteFits/siteModel.ts";
import { type Context, findLabels, groupText, labelOf, levelLabel } from "./context.ts";
import { jointTerms } from "./termSection.ts";

export type TermRow = {
	readonly label: string;
	/** R's label of the formula's term. A coefficient that the design does not have stands for itself. */
	readonly term: string;
	/** Present for a level or a reference, as the counts of levels name it. */
	readonly level?: string;
} & (
	| { readonly kind: "factor" | "reference"; readonly joint?: HypothesisTest | undefined }
	| { readonly kind: "term" | "level"; readonly coefficient: Coefficient }
);

/** The levels of `site()` are the participants' peer ids. */
const PEER_ID = /12D3Koo[1-9A-HJ-NP-Za-km-z]{45}/g;

/** Replaces the peer ids in a term with the organizations' names. */
export function namedTerm(term: string, { nameOf }: Pick<Context, "nameOf">): string {
	return term.replace(PEER_ID, (peer) => nameOf(peer));
}

export function designOfFit({ formula }: Pick<Fit, "formula">, context: Context) {
	return buildTermsDesign(formulaOfTerms(formula, context), context.setting, {
		survival: isSurvival(formula),
		reference: context.spec.reference,
	});
}

/** Returns a function from a term to its label, such as `Age × Sex: Female` for `age:sexf`. */
export function termLabeler(
	fit: Pick<Fit, "formula" | "splines">,
	context: Context,
): (term: string) => string {
	const parts = new Map<string, string>();
	const { factors, terms } = designOfFit(fit, context);
	for (const factor of factors) {
		const subject = subjectOf(factor, context);
		const isYesNo = factor.column?.kind === "yes-no" || isCondition(factor.name, context.setting);
		if (!findLabels(subject, context) && !factor.name.startsWith("`") && !isYesNo) continue;
		for (const level of factor.levels) parts.set(factor.name + level, groupText(subject, level, context));
	}
	for (const piece of terms.flatMap(({ name }) => name.split(":"))) {
		const label = findLabels(piece, context)?.label;
		if (label !== undefined) parts.set(piece, label);
	}
	for (const { name } of context.setting.columns)
		if (context.labels.has(name) || quotedName(name) !== name)
			parts.set(quotedName(name), labelOf(name, context));
	for (const { name, kind } of context.setting.columns)
		if (kind === "yes-no") parts.set(quotedName(name), groupText(name, YES_NO[1], context));
	for (const { term, variable, knots } of fit.splines ?? [])
		for (let k = 1; k <= knots.length + 1; k++)
			parts.set(term + k, `${labelOf(variable, context)} (spline ${k})`);

	return (term) => {
		// A level may have a colon too, so the longest known run of pieces wins.
		const pieces = term.split(":");
		const labeled: string[] = [];
		let hasLabel = false;
		while (pieces.length > 0) {
			const last = pieces.findLastIndex((_, at) => parts.has(pieces.slice(0, at + 1).join(":")));
			const part = pieces.splice(0, Math.max(last + 1, 1)).join(":");
			labeled.push(
				parts.get(part) ?? part.replace(/(?<=^\w+\()[^()]+(?=\)$)/, (inner) => parts.get(inner) ?? inner),
			);
			hasLabel ||= last >= 0;
		}
		return namedTerm(labeled.join(hasLabel ? " × " : ":"), context);
	};
}

/** Returns the name whose labels a factor takes: its own if that has any, or else its column's. */
function subjectOf(factor: DesignFactor, context: Context): string {
	return findLabels(factor.name, context) ? factor.name : columnIn(factor, context);
}

/** Returns the column of a factor such as `factor(grade)`, or else the factor's name. */
function columnIn({ name }: DesignFactor, { setting }: Context): string {
	const [, written] = /^(?:\w+\()*(`(?:[^`\\]|\\.)*`|[^,)]*)/.exec(name)!;
	return setting.columns.find((column) => quotedName(column.name) === written)?.name ?? name;
}

export function termRows(fit: Fit, context: Context): TermRow[] {
	const design = designOfFit(fit, context);
	const labelOfTerm = termLabeler(fit, context);
	// A numeric column can have the name of a reference level's term, such as `stage1`.
	const numeric = new Set(design.terms.flatMap(({ name, levels }) => (levels.length === 0 ? [name] : [])));
	const terms = new Set(fit.coefficients.flatMap(({ term }) => (numeric.has(term) ? [] : [term])));
	const owners = fit.coefficients.map(({ term }) =>
		design.factors.find((factor) => terms.has(term) && isLevelOf(factor, term)),
	);
	return fit.coefficients.flatMap((coefficient, at): TermRow[] => {
		const factor = owners[at];
		if (factor === undefined) {
			const own = design.terms.find(({ name }) => name === coefficient.term);
			const term = own?.label || coefficient.term;
			const column = own && findYesNoColumn(own, context.setting);
			if (column !== undefined) return listYesNoRows(term, column, coefficient, context);
			return [{ kind: "term", term, label: labelOfTerm(coefficient.term), coefficient }];
		}

		const column = columnIn(factor, context);
		const subject = subjectOf(factor, context);
		const place = (own: string) => ({
			term: factor.name,
			level: nameLevel(factor.column, own),
			label: levelLabel(subject, own, context),
		});
		const level: TermRow = {
			kind: "level",
			...place(coefficient.term.slice(factor.name.length)),
			coefficient,
		};
		if (owners[at - 1] === factor) return [level];
		const reference = referenceOf(factor, column, fit);
		const hasReference = reference !== undefined && !terms.has(factor.name + reference);
		const heading = labelOf(subject, context);
		// Without a label, a recoding such as cut() is named in full.
		const isPlain = factor.name === quotedName(column) || findFactorColumn(factor.name, context.setting);
		const joint = jointTerms(fit).find(({ term }) => term === factor.name)?.test;
		return [
			{
				kind: "factor",
				term: factor.name,
				label: heading === column && !isPlain ? factor.name : heading,
				joint,
			},
			...(hasReference ? [{ kind: "reference", ...place(reference) } as const] : []),
			level,
		];
	});
}

/** Its coefficient compares yes with no, so it is shown as a factor. */
function listYesNoRows(term: string, column: string, coefficient: Coefficient, context: Context): TermRow[] {
	const [no, yes] = YES_NO.map((level) => ({ term, level, label: levelLabel(column, level, context) }));
	return [
		{ kind: "factor", term, label: labelOf(column, context) },
		{ kind: "reference", ...no! },
		{ kind: "level", ...yes!, coefficient },
	];
}

function isLevelOf({ name, levels }: DesignFactor, term: string): boolean {
	if (!term.startsWith(name)) return false;
	return name === SITE ? !term.includes(":") : levels.includes(term.slice(name.length));
}

/** A reference names the factor's column, which a factor such as `factor(grade)` only contains. */
function referenceOf(
	{ name, levels }: DesignFactor,
	contained: string,
	{ references }: Fit,
): string | undefined {
	const own =
		references.find(({ column }) => column === name) ??
		references.find(({ column, level }) => column === contained && levels.includes(level));
	return own?.level;
}
