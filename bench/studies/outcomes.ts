/** Draws simulated outcomes. Each has the mean, odds or hazard ratio that its linear predictor implies. */
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";

export class Draws {
	readonly uniform: () => number;

	constructor(seed: number) {
		this.uniform = seededRandomForTests(Math.imul(seed, 0x9e3779b1));
	}

	exponential(): number {
		return -Math.log(1 - this.uniform());
	}

	normal(): number {
		return Math.sqrt(2 * this.exponential()) * Math.cos(2 * Math.PI * this.uniform());
	}

	poisson(mean: number): number {
		let count = 0;
		for (let time = this.exponential(); time < mean; time += this.exponential()) count++;
		return count;
	}
}

export interface Outcome {
	readonly family: "gaussian" | "binomial" | "poisson" | "cox";
	/** @param score the person's standard normal column */
	draw(linear: number, draws: Draws, score: number): { readonly y: number; readonly months?: number };
}

export const LOGISTIC: Outcome = {
	family: "binomial",
	draw: (linear, draws) => ({ y: Number(draws.uniform() < 1 / (1 + Math.exp(-linear))) }),
};

/** @param error has the mean 0 */
export function numbers(error = (draws: Draws, _score: number) => draws.normal()): Outcome {
	return { family: "gaussian", draw: (linear, draws, score) => ({ y: linear + error(draws, score) }) };
}

/** @param frailty has the mean 1, and multiplies the rate */
export function counts(frailty = (_: Draws) => 1): Outcome {
	return {
		family: "poisson",
		draw: (linear, draws) => ({ y: draws.poisson(Math.exp(linear) * frailty(draws)) }),
	};
}

interface FollowUp {
	/** By default, uniform from 12 to 60 months. */
	readonly censoring?: (draws: Draws) => number;
	/** Returns the time as the table has it. */
	readonly recorded?: (months: number) => number;
}

/** @param monthsOf draws the time of the event from a function that returns an exponential variable over the hazard ratio */
export function survival(
	monthsOf: (hazard: () => number) => number,
	{ censoring = (draws) => 12 + 48 * draws.uniform(), recorded = (months) => months }: FollowUp = {},
): Outcome {
	return {
		family: "cox",
		draw(linear, draws) {
			const event = monthsOf(() => draws.exponential() / Math.exp(linear));
			const end = censoring(draws);
			return { y: Number(event <= end), months: recorded(Math.min(event, end)) };
		},
	};
}

export function weibull(shape: number, followUp?: FollowUp): Outcome {
	return survival((hazard) => 48 * hazard() ** (1 / shape), followUp);
}
