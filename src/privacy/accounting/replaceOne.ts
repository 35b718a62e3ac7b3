/** Derives privacy events under replace-one adjacency from their add/remove form. */
import type { MechanismEvent } from "./events.ts";

/**
 * Returns the event for neighbors that differ by one replaced record, which is one removal and one addition.
 * The sensitivity of an additive mechanism doubles. Other guarantees follow by group privacy, with a factor
 * of 4 for zCDP (Bun, Steinke 2016, Prop. 27). Randomized response is already defined for a replaced answer.
 */
export function replacingOne(event: MechanismEvent): MechanismEvent {
	switch (event.kind) {
		case "gaussian":
			return { ...event, noiseMultiplier: event.noiseMultiplier / 2 };
		case "laplace":
			return { ...event, scale: event.scale / 2 };
		case "discreteGaussian":
		case "discreteLaplace":
			return { ...event, sensitivity: event.sensitivity * 2 };
		case "skellam":
			return { ...event, l1Sensitivity: event.l1Sensitivity * 2, l2Sensitivity: event.l2Sensitivity * 2 };
		case "pureDp":
		case "boundedRange":
		case "permuteAndFlip":
			return { ...event, epsilon: event.epsilon * 2 };
		case "zeroConcentrated":
			return { ...event, rho: event.rho * 4 };
		case "randomizedResponse":
			return event;
	}
}
