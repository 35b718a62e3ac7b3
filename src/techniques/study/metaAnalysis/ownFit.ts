/** One site's fit in a meta-analysis. It omits the terms that its records cannot support. None of its sums leaves the site. */
import { hasCode } from "#crypto/error.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { CoxFit, GlmFit } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import type { StudySetting } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { findColumn } from "../formula/columns.ts";
import { parseExpression } from "../formula/parse.ts";
import { textOf } from "../formula/syntax.ts";
import { expand } from "../formula/terms.ts";
import type { Design, DesignTerm } from "../formula/types.ts";
import { factorPartitions } from "../regression/smallCounts.ts";
import { countLevels, referenceAmong } from "../siteFits/levels.ts";
import { type ModelKeys, type SiteModel, siteModelOf } from "../siteFits/siteModel.ts";

export interface OwnModel extends SiteModel {
	readonly keys: ModelKeys;
	readonly setting: StudySetting;
	/** Those that the sites have agreed on. */
	readonly references: Design["references"];
	readonly weights: RowWeights | undefined;
}

export interface OwnFit {
	readonly fit: GlmFit | CoxFit;
	readonly omitted: readonly DesignTerm[];
	/** The terms whose coefficients are the same contrasts as at the other sites. */
	readonly comparable: readonly DesignTerm[];
}

/** @throws AlthingError with a `study.` code if the site has no comparable estimate that passes the guards */
export function* fitOwnRecords(model: OwnModel): Steps<ExactSum, OwnFit> {
	const { design, type } = model;
	// Without an intercept, removing a term changes how the other factors are coded.
	if (!(design.hasIntercept || type === "cox")) return yield* fitAllTerms(model);

	const units = yield* countLevels(design, model.weights);
	if (units.some((levels) => levels.every((count) => count === 0))) return yield* fitAllTerms(model);
	const constant = design.factors.filter((_, f) => units[f]!.filter((count) => count > 0).length < 2);
	const shifted = design.factors.filter(
		({ levels }, f) => units[f]![levels.indexOf(referenceAmong(model.references, design, f) ?? "")] === 0,
	);
	const rebased = shifted.flatMap(({ name }) => termsWith(name, design));
	const omitted = constant.flatMap(({ name }) => termsWith(name, design));

	let refusal: unknown = createRefusal("study.empty_level/other_reference", {
		subject: [...constant, ...shifted][0]?.name,
	});
	for (;;) {
		const comparable = unaffectedBy([...omitted, ...rebased], design);
		if (comparable.length === 0) throw refusal;
		const analysis = reducedModel(model, omitted, rebased)?.analysis;
		if (analysis === undefined) throw refusal;

		try {
			const [fit] = yield* together([analysis.steps(model.weights)], `without ${omitted.length} `);
			return { fit: fit!, omitted, comparable };
		} catch (error) {
			const more = termsAtFault(error, design).filter((term) => !omitted.includes(term));
			if (more.length === 0) throw error;
			omitted.push(...more);
			refusal = error;
		}
	}
}

function* fitAllTerms({ analysis, design, references, weights }: OwnModel): Steps<ExactSum, OwnFit> {
	const fit = yield* analysis.steps(weights);
	const other = references.find(({ level }, f) => fit.references[f]?.level !== level);
	if (other) throw createRefusal("study.empty_level/other_reference", { subject: other.column });
	return { fit, omitted: [], comparable: design.terms };
}

/**
 * Removes terms with `-`, under which their missing values still drop rows. The fit therefore has the rows that the
 * local trial has judged. Returns undefined if the formula would be past a limit.
 */
function reducedModel(
	model: OwnModel,
	omitted: readonly DesignTerm[],
	rebased: readonly DesignTerm[],
): SiteModel | undefined {
	const { keys, design, setting } = model;
	if (omitted.length + rebased.length === 0) return model;

	const formula = [keys.formula, ...new Set(omitted.map(({ label }) => label))].join(" - ");
	const coded = design.terms.filter(
		(term) => term.levels.length > 0 && !omitted.includes(term) && !rebased.includes(term),
	);
	const references = Object.entries(keys.reference ?? {}).filter(([name]) =>
		coded.some(({ columns }) => columns.includes(findColumn(setting, name)?.name ?? name)),
	);
	try {
		return siteModelOf({ ...keys, formula, reference: Object.fromEntries(references) }, setting);
	} catch (error) {
		if (hasCode(error, "job.invalid")) return undefined;
		throw error;
	}
}

/**
 * Returns a rare or constant term with its interactions. A term that separates the outcomes or follows from others is
 * never at fault, because the remaining terms would take on its effect.
 */
function termsAtFault(error: unknown, design: Design): DesignTerm[] {
	if (!hasCode(error, "study.disclosive") && !hasCode(error, "study.collinear")) return [];
	const { subject, terms = [subject] } = error.facts as { subject?: string; terms?: string[] };
	const [name, ...others] = terms.filter((term) => term !== "(Intercept)");
	if (others.length > 0) return [];

	const label =
		factorPartitions(design).find((one) => one.subject === name)?.subject ??
		design.terms.find((term) => term.name === name)?.label;
	return label ? termsWith(label, design) : [];
}

/** Returns the terms that have every variable of a label, such as `sex` or `arm:sex`. */
function termsWith(label: string, { terms }: Design): DesignTerm[] {
	const variablesOf = (text: string) =>
		new Set(expand(parseExpression(text, "formula"), []).variables.map(textOf));
	const wanted = variablesOf(label);
	return terms.filter((term) => term.label !== "" && wanted.isSubsetOf(variablesOf(term.label)));
}

/** Without `arm:sex`, the coefficient of `arm` is no longer the effect in one sex. The intercept changes likewise. */
function unaffectedBy(changed: readonly DesignTerm[], { terms }: Design): readonly DesignTerm[] {
	if (changed.length === 0) return terms;
	const touched = new Set(changed.flatMap(({ columns }) => columns));
	return terms.filter(({ columns }) => columns.length > 0 && !columns.some((column) => touched.has(column)));
}
