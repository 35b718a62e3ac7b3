/** The tidy row and the figure of a prevalence. */
import { pagedFigures } from "#src/charts/figure.ts";
import { forestPlots } from "#src/charts/forestPlot.ts";
import type { KindReport } from "#src/techniques/study/contract/presentation.ts";
import { labelOf } from "#src/techniques/study/presentation/context.ts";
import { fixed } from "#src/techniques/study/presentation/numbers.ts";
import { forestPlace } from "#src/techniques/study/presentation/siteTables.ts";
import type { Prevalence } from "./prevalence.ts";

export const prevalenceReport: KindReport<Prevalence> = {
	rows: (result) => [{ quantity: "prevalence", term: result.column, ...result.share }],
	figures(result, context) {
		const { share } = result;
		if (share.estimate === null) return [];

		const label = labelOf(result.column, context);
		const rows = [
			{ label, role: "single", ...forestPlace(share), effectText: fixed(share.estimate, 3) } as const,
		];
		const pages = forestPlots({ effect: "Prevalence", isRatio: false, rows });
		return pagedFigures(`Prevalence of ${label}`, "The line is a 95% interval.", pages);
	},
};
