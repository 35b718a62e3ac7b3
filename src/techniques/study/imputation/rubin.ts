/** Rubin's rules (1987), with the degrees of freedom of Barnard and Rubin (1999), as `pool` in mice has them. */
import type { Fit } from "../contract/answer.ts";
import { waldTable } from "../regression/wald.ts";

/** mice raises a smaller share to this, which keeps the degrees of freedom finite. */
const MIN_MISSING_SHARE = 1e-4;

/**
 * @param fits with the same terms
 * @param completeDegrees the residual degrees of freedom if no value were missing
 */
export function pooledTable(
	fits: readonly Fit[],
	completeDegrees: number,
): Pick<Fit, "coefficients" | "covariance" | "termTotals"> {
	const { coefficients, ratio, termTotals } = fits[0]!;
	const copies = fits.length;
	const meanOf = (numberIn: (fit: Fit) => number) =>
		fits.reduce((sum, fit) => sum + numberIn(fit), 0) / copies;
	const estimateIn = (fit: Fit, term: number) => fit.coefficients[term]!.estimate ?? Number.NaN;
	const estimates = coefficients.map((_, term) => meanOf((fit) => estimateIn(fit, term)));
	const between = (i: number, j: number) =>
		((copies + 1) / (copies - 1)) *
		meanOf((fit) => (estimateIn(fit, i) - estimates[i]!) * (estimateIn(fit, j) - estimates[j]!));
	const total = estimates.map((_, i) =>
		estimates.map((_, j) => meanOf((fit) => fit.covariance[i]![j] ?? Number.NaN) + between(i, j)),
	);

	return {
		coefficients: coefficients.map(({ term }, at) => {
			const variance = total[at]![at]!;
			const share = between(at, at) / variance || 0;
			const degreesOfFreedom = barnardRubin(Math.max(share, MIN_MISSING_SHARE), copies, completeDegrees);
			const withheld = [fits.map((fit) => fit.coefficients[at]!.withheld).find(Boolean)];
			const options = { degreesOfFreedom, hasRatio: ratio !== undefined, withheld };
			return {
				...waldTable([term], [estimates[at]!], [variance], options).coefficients[0]!,
				degreesOfFreedom,
				missingInformation: share + (2 * (1 - share)) / (degreesOfFreedom + 3),
			};
		}),
		covariance: total.map((row) => row.map((entry) => (Number.isFinite(entry) ? entry : null))),
		// Those of imputed variables differ between the copies, and would be close to any other fit's by chance.
		...(termTotals && {
			termTotals: termTotals.filter(({ total }, at) =>
				fits.every((fit) => fit.termTotals?.[at]?.total === total),
			),
		}),
	};
}

function barnardRubin(missingShare: number, copies: number, complete: number): number {
	const observed = ((complete + 1) / (complete + 3)) * complete * (1 - missingShare);
	return 1 / ((missingShare * missingShare) / (copies - 1) + 1 / observed);
}
