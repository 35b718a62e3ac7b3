/** An answer lists organizations by their peer ids, which look random. People see them by name. */
import type { AnalysisAnswer, Coefficient } from "../contract/answer.ts";
import { SITE } from "../formula/columns.ts";
import type { Context } from "./context.ts";

const NAMES = new Intl.Collator("en", { numeric: true });
const SITE_LEVEL = /(?<=(?:^|:)site\(\))[^:]+/;

export function inOrderOfNames(answer: AnalysisAnswer, { nameOf }: Context): AnalysisAnswer {
	if ("refused" in answer) return answer;
	const sorted = <One>(all: readonly One[], peerOf: (one: One, at: number) => string) =>
		[...all.entries()]
			.sort(([i, a], [j, b]) => NAMES.compare(nameOf(peerOf(a, i)), nameOf(peerOf(b, j))))
			.map(([, one]) => one);
	const bySite = <One extends { site: string }>(all: readonly One[]) => sorted(all, ({ site }) => site);
	const byGroup = <One extends { group: string }>(all: readonly One[]) => sorted(all, ({ group }) => group);

	if (answer.kind === "validation") return { ...answer, sites: bySite(answer.sites) };
	if (answer.kind === "meta_analysis") {
		const pooled = answer.pooled.map((term) => ({ ...term, sites: bySite(term.sites) }));
		return { ...answer, sites: bySite(answer.sites), pooled };
	}
	if ("coefficients" in answer) {
		// The coefficients of one term of the formula differ only in their sites, and exchange places.
		const termOf = ({ term }: Coefficient) => term.replace(SITE_LEVEL, "");
		const ofSites = answer.coefficients.filter(({ term }) => SITE_LEVEL.test(term));
		const ofTerm = Map.groupBy(
			sorted(ofSites, ({ term }) => SITE_LEVEL.exec(term)![0]),
			termOf,
		);
		const order = answer.coefficients.map((one) =>
			answer.coefficients.indexOf(ofTerm.get(termOf(one))?.shift() ?? one),
		);
		return {
			...answer,
			coefficients: order.map((j) => answer.coefficients[j]!),
			covariance: order.map((j) => order.map((k) => answer.covariance[j]![k]!)),
		};
	}
	if (!("by" in answer) || answer.by !== SITE) return answer;
	if (answer.kind === "kaplan_meier") return { ...answer, curves: byGroup(answer.curves) };
	if (answer.kind === "cumulative_incidence")
		return { ...answer, causes: answer.causes.map((cause) => ({ ...cause, curves: byGroup(cause.curves) })) };

	const rows = answer.rows.map((row) =>
		"groups" in row
			? { ...row, groups: sorted<object>(row.groups, (_, at) => answer.groups[at]!.group) }
			: row,
	);
	return { ...answer, groups: byGroup(answer.groups), rows: rows as typeof answer.rows };
}
