/** How much a measure of performance differs between sites, by a random-effects meta-analysis of their estimates. */
import { studentQuantile } from "../../statistics/distributions.ts";
import { estimateTauSquared, weighEffects } from "../../statistics/randomEffects.ts";
import { fromLogit, toLogit } from "./intervals.ts";
import type { Estimate, Measures } from "./report.ts";

export interface Spread {
	/** The number of sites that have the measure. */
	readonly sites: number;
	readonly lowest: number;
	readonly highest: number;
	/** The random-effects mean, with its 95% interval. It and the next two need a standard error at every site. */
	readonly mean?: Pick<Estimate, "value" | "interval">;
	/** The standard deviation between sites, on the scale on which they are pooled. */
	readonly tau?: number;
	/** The share of the variation that chance does not explain. */
	readonly iSquared?: number;
	/** The 95% prediction interval for a new site (Higgins, Thompson and Spiegelhalter 2009). It needs three sites. */
	readonly prediction?: [low: number, high: number];
}

/**
 * The AUC and the concordance are pooled on the logit scale (Snell et al. 2018), and the variance between sites is
 * estimated by REML. The mean has the interval of Knapp and Hartung, but never a narrower one than their factor 1 gives.
 * Returns undefined for fewer than two estimates.
 */
export function measureSpread(
	measure: keyof Measures,
	estimates: readonly Pick<Estimate, "value" | "standardError">[],
): Spread | undefined {
	if (estimates.length < 2) return undefined;
	const values = estimates.map(({ value }) => value);
	const range = { sites: values.length, lowest: Math.min(...values), highest: Math.max(...values) };

	const isShare = measure === "auc" || measure === "concordance";
	const effects = estimates.map(({ value, standardError }) => {
		const error = isShare ? standardError / (value * (1 - value)) : standardError;
		return { estimate: isShare ? toLogit(value) : value, variance: error * error };
	});
	// Leaving out a site with a perfect AUC, which has no variance, would understate the spread.
	if (!effects.every(({ estimate, variance }) => Number.isFinite(estimate + variance) && variance > 0))
		return range;

	const tauSquared = estimateTauSquared(effects);
	const [fixed, random] = [weighEffects(effects, 0), weighEffects(effects, tauSquared)];
	const balance = fixed.shares.reduce((sum, share) => sum + share * (1 - share), 0);
	const iSquared = tauSquared / (tauSquared + (effects.length - 1) / (fixed.total * balance));
	const toMeasure = isShare ? fromLogit : Number;
	const buildInterval = (variance: number, degrees: number): [number, number] => {
		const margin = studentQuantile(0.975, degrees) * Math.sqrt(variance);
		return [toMeasure(random.mean - margin), toMeasure(random.mean + margin)];
	};
	const degrees = effects.length - 1;
	const interval = buildInterval(Math.max(1, random.q / degrees) / random.total, degrees);
	// A site's false figures can overflow the weights or the squares.
	if (![...interval, random.q, tauSquared, iSquared].every(Number.isFinite)) return range;

	const pooled = {
		...range,
		mean: { value: toMeasure(random.mean), interval },
		tau: Math.sqrt(tauSquared),
		iSquared,
	};
	if (degrees < 2) return pooled;
	return { ...pooled, prediction: buildInterval(tauSquared + 1 / random.total, degrees - 1) };
}
