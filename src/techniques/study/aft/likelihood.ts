/**
 * The likelihood of an accelerated failure time model, and its maximum. It is concave in the coefficients divided by the
 * scale, γ, and in one over the scale, τ (Burridge, 1981). So the solver's parameters are these, for centered columns:
 * z = τ (log time − mean) − γ₀ − Σ γⱼ (xⱼ − meanⱼ). An exponential model has no τ among them, because it is 1.
 */
import { log } from "#src/statistics/elementary.ts";
import { dot } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { isRefusal } from "../findings/table.ts";
import { type RowModel, sumDerivatives } from "../regression/likelihood.ts";
import { diagonalBasis, newton, type Solution } from "../regression/newton.ts";
import { notConverged } from "../regression/noEstimate.ts";
import type { GuardedTimes } from "./design.ts";
import { ERROR_DISTRIBUTIONS } from "./distributions.ts";
import { aftFindings } from "./findings.ts";
import type { Distribution } from "./keys.ts";

const LOG_SCALE = "Log(scale)";
/** A smaller scale, as a share of the spread of the log times, means that the terms fit the events perfectly. */
const MIN_SCALE = 1e-6;

export interface AftModel extends RowModel {
	readonly data: GuardedTimes;
	readonly distribution: Distribution;
	/** Those of the intercept, the fitted columns and the scale. */
	readonly names: readonly string[];
	/** The number of fitted columns. They are the first of the design. */
	readonly width: number;
	readonly hasScale: boolean;
}

export function buildModel(data: GuardedTimes, distribution: Distribution, width: number): AftModel {
	const { design, terms, records } = data;
	const hasScale = distribution !== "exponential";
	const columns = design.terms.slice(0, width).map(({ name }) => name);
	const { loss } = ERROR_DISTRIBUTIONS[distribution];

	const readRows: RowModel["readRows"] = (frame, parameters) => {
		const precision = hasScale ? parameters.at(-1)! : 1;
		const logPrecision = log(precision);
		const direction = new Float64Array(parameters.length).fill(-1);
		const ofPrecision = direction.map((_, j) => Number(j > width));
		const own = { loss: 0, residual: 0, variance: 0 };
		return (row, add) => {
			const [event, logTime] = [frame.y[row]!, frame.offset[row]!];
			const centered = logTime - data.offset.mean;
			for (let j = 0; j < width; j++) direction[1 + j] = terms[j]!.mean - frame.x[row * terms.length + j]!;
			if (hasScale) direction[1 + width] = centered;

			// At the estimate, the weighted cumulative hazards add up to the events, so none comes near this limit.
			const maxHazard = (1e3 * records * data.weight.mean) / frame.weight[row]!;
			loss(dot(direction, parameters) + (hasScale ? 0 : centered), event, own, maxHazard);
			add(direction, own.residual, own.variance);
			if (hasScale && event === 1) add(ofPrecision, 1 / precision, 1 / (precision * precision));
			return event * (logPrecision - logTime) - own.loss;
		};
	};
	const names = ["(Intercept)", ...columns, ...(hasScale ? [LOG_SCALE] : [])];
	return { data, distribution, names, width, hasScale, readRows };
}

/**
 * The start has no slopes and a scale of at least 1, so that no record has more weight in the first sum than its time
 * gives it.
 * @throws AlthingError `study.collinear`, `study.separation`, `study.not_converged`
 */
export function* maximize(model: AftModel, name: string): Steps<ExactSum, Solution> {
	const { data, distribution, names, width, hasScale } = model;
	const { events, records, offset: logTime } = data;
	const scale = hasScale ? Math.max(1, logTime.spread) : 1;
	const beta = new Float64Array(names.length);
	beta[0] = -ERROR_DISTRIBUTIONS[distribution].locate(events / records);
	if (hasScale) beta[1 + width] = 1 / scale;

	const moments = [{ mean: 1, spread: 0 }, ...data.terms.slice(0, width)];
	const spreads = moments.map(({ mean, spread }) => spread || Math.abs(mean));
	try {
		return yield* newton({
			name,
			terms: names,
			moments,
			organizations: data.organizations,
			start: { beta, basis: diagonalBasis(hasScale ? [...spreads, scale] : spreads, events) },
			mass: events,
			size: events * (3 + Math.abs(logTime.mean) + logTime.spread + log(records / events)),
			// A step may at most double the scale, which keeps it positive.
			maxShare: (from, step) => (hasScale && step.at(-1)! < 0 ? -from.at(-1)! / (2 * step.at(-1)!) : 1),
			standardError: () => Math.min(1, 1 / Math.sqrt(data.weight.mean)),
			derivatives(point) {
				if (hasScale && point.beta.at(-1)! * logTime.spread * MIN_SCALE > 1) throw notConverged();
				return { local: (table) => sumDerivatives(model, point, table) };
			},
		});
	} catch (error) {
		throw withoutRidge(error);
	}
}

/** The solver's refusals advise a ridge penalty, which this model lacks. */
function withoutRidge(error: unknown): unknown {
	if (!isRefusal(error)) return error;
	const terms = (error.facts.terms ?? []) as string[];
	if (error.code === "study.not_converged" || terms.includes(LOG_SCALE))
		return aftFindings.refuse("study.not_converged/aft");
	if (error.code === "study.separation") return aftFindings.refuse("study.separation/aft", { terms });
	if (error.code === "study.collinear") return aftFindings.refuse("study.collinear/aft", { terms });
	return error;
}

/** Returns the coefficients on the scale of the log time, the logarithm of the scale, and their derivatives. */
export function convertParameters({ data, names, width, hasScale }: AftModel, parameters: Float64Array) {
	const size = names.length;
	const scale = hasScale ? 1 / parameters.at(-1)! : 1;
	const estimates = parameters.map((value) => value * scale);
	const jacobian = new Float64Array(size * size);
	for (let j = 0; j <= width; j++) jacobian[j * size + j] = scale;
	for (let j = 1; j <= width; j++) {
		const { mean } = data.terms[j - 1]!;
		estimates[0]! -= mean * estimates[j]!;
		jacobian[j] = -mean * scale;
	}

	if (hasScale) {
		for (let j = 0; j <= width; j++) jacobian[j * size + size - 1] = -scale * estimates[j]!;
		jacobian[size * size - 1] = -scale;
		estimates[size - 1] = log(scale);
	}
	estimates[0]! += data.offset.mean;
	return { names, estimates, jacobian, scale };
}
