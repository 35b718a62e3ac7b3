/** Gives `glm` the key `correlation`, with which it solves generalized estimating equations. */
import { refuseExactKey } from "../contract/addedKeys.ts";
import type { GlmFit } from "../contract/answer.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { decimalsOf, fixed } from "../presentation/numbers.ts";
import { glmReveals } from "../regression/fitDisclosures.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { geeFindings } from "./findings.ts";
import { exactGee } from "./gee.ts";

type GlmKind = AnalysisKind<StatedGlm, GlmFit>;

/** @param kind must have no findings of its own */
export function withCorrelation(kind: GlmKind): GlmKind {
	const { presentation } = kind;
	return {
		...kind,
		findings: geeFindings,
		exact: (spec, setting) => (spec.correlation ? exactGee(spec, setting) : kind.exact(spec, setting)),
		private(spec, setting, bounds) {
			if (spec.correlation === undefined) return kind.private!(spec, setting, bounds);
			throw refuseExactKey("correlation");
		},
		reveals: (spec, setting) =>
			spec.correlation ? listRevealed(spec, setting) : kind.reveals(spec, setting),
		presentation: {
			...presentation,
			title: (fit) =>
				presentation.title(fit) + (fit?.workingCorrelation ? " by generalized estimating equations" : ""),
			section(fit, context) {
				const section = presentation.section(fit, context);
				return { ...section, notes: [...describeCorrelation(fit), ...section.notes] };
			},
			method: (fit, context) =>
				presentation.method(fit, context) +
				(fit.workingCorrelation
					? ", by generalized estimating equations with an exchangeable working correlation"
					: ""),
		},
		async loadReport() {
			const report = await kind.loadReport();
			return { ...report, rows: (fit, context) => [...report.rows(fit, context), ...listRows(fit)] };
		},
	};
}

function listRevealed(spec: StatedGlm, setting: StudySetting): string[] {
	const { smallestCell } = setting;
	return [
		...glmReveals(spec, setting),
		`because of the working correlation, the number of persons with several records, or with cluster() the numbers of clusters, of organizations with fewer than ${smallestCell} records or persons, and of records or persons in clusters below that size`,
		"the number of pairs of records that share a person or cluster, and at every step the sums of the squared Pearson residuals and of their products in those pairs, which an extreme outcome can dominate, and the number of persons or clusters that are too large for a negative correlation",
		"at every step, sums over the persons or clusters of the products of their own totals of the terms and the residuals, weighted by their numbers of records. These can be solved for separate sums over the persons or clusters of each size. If only one person, cluster or organization has that size, they are its own totals",
	];
}

function describeCorrelation({ workingCorrelation: working }: GlmFit): string[] {
	if (working === undefined) return [];
	const text = (value: number) => fixed(value, decimalsOf(value, 3));
	return [
		`The exchangeable working correlation is ${text(working.estimate)}, and the scale is ${text(working.scale)}. The effects are averages over the population, and are not conditional on the cluster.`,
	];
}

function listRows({ workingCorrelation: working }: GlmFit) {
	if (working === undefined) return [];
	return [
		{ quantity: "workingCorrelation", estimate: working.estimate, note: working.structure },
		{ quantity: "scale", estimate: working.scale },
	];
}
