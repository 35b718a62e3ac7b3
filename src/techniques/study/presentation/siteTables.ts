/** What the presentations of a meta-analysis and a validation share. */

import type { ForestRow } from "#src/charts/forestPlot.ts";
import { capitalized } from "#src/jobs/results/presentation.ts";
import type { Estimate, ExcludedSite, MetaAnalysis, SiteCounts, Validation } from "../contract/answer.ts";
import { describeFinding } from "../findings/shared.ts";
import { levelClause } from "./context.ts";
import { partText } from "./sizes.ts";
import { cellText, type Rules } from "./smallCells.ts";

/** A null count is hidden. */
type Counts = { readonly [Key in keyof SiteCounts]?: number | null };

const COUNTS = ["records", "persons", "events"] as const;
const MODELS = {
	gaussian: "linear regression",
	binomial: "logistic regression",
	poisson: "Poisson regression",
	cox: "Cox model",
};

export function modelText({ model, formula }: MetaAnalysis | Validation): string {
	return `the ${MODELS[model]} ${formula}`;
}

export function modelSentence(result: MetaAnalysis | Validation): string {
	return `Model: ${modelText(result)}${levelClause(result.eventLevel)}.`;
}

export function countTitles(counts: Partial<SiteCounts>): string[] {
	return COUNTS.filter((key) => counts[key] !== undefined).map(capitalized);
}

export function countCells(counts: Counts, rules: Rules): string[] {
	return COUNTS.flatMap((key) => {
		const count = counts[key];
		if (count === undefined) return [];
		return count && key !== "events" ? partText(count, rules) : cellText(count);
	});
}

/** Returns the tidy rows of a site's counts, or of its exclusion. */
export function siteRows(
	site: Counts | ExcludedSite,
	group: string,
): { quantity: string; group: string; estimate?: number | null; note?: string }[] {
	if ("excluded" in site) return [{ quantity: "excluded", group, note: describeFinding(site.excluded) }];
	return [...COUNTS, "dropped" as const].flatMap((quantity) =>
		site[quantity] === undefined ? [] : [{ quantity, group, estimate: site[quantity] }],
	);
}

export function forestPlace({ estimate, lower, upper }: Estimate): Pick<ForestRow, "estimate" | "interval"> {
	return {
		estimate: estimate ?? undefined,
		interval: lower === null || upper === null ? undefined : [lower, upper],
	};
}
