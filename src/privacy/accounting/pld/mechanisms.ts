/** Converts an event tree to its dominating pairs. */
import { AlthingError } from "#crypto/error.ts";
import type { BinomialGaussianEvent, MechanismEvent, PrivacyEvent } from "../events.ts";
import type { RepeatedStep } from "./composition.ts";
import { lossPairOf } from "./lossPair.ts";
import { binomialGaussianPair } from "./mixturePair.ts";

interface CountedMechanism {
	readonly event: MechanismEvent | BinomialGaussianEvent;
	/** That of an enclosing `poissonSampled`, or 1. */
	readonly samplingProbability: number;
	count: number;
}

/** A composition in closed form if one exists, or else the pairs to compose numerically. */
export type CountedPairs =
	| { readonly kind: "nothing" }
	| { readonly kind: "gaussian"; readonly noiseMultiplier: number }
	| {
			readonly kind: "sampledGaussian";
			readonly noiseMultiplier: number;
			readonly samplingProbability: number;
	  }
	| { readonly kind: "pairs"; readonly pairs: readonly RepeatedStep[] };

/** @throws AlthingError `privacy.unsupported_event` where no dominating pair is proven */
export function countedPairs(event: PrivacyEvent): CountedPairs {
	const mechanisms = new Map<string, CountedMechanism>();
	collect(event, 1, mechanisms);
	// Unsampled Gaussians compose exactly into one, because their values of 1/z^2 add up.
	let precision = 0;
	const others: CountedMechanism[] = [];
	for (const mechanism of mechanisms.values()) {
		const { event: one, samplingProbability, count } = mechanism;
		if (one.kind === "gaussian" && samplingProbability === 1) {
			precision += count / (one.noiseMultiplier * one.noiseMultiplier);
		} else others.push(mechanism);
	}
	if (others.length === 0) {
		return precision === 0
			? { kind: "nothing" }
			: { kind: "gaussian", noiseMultiplier: 1 / Math.sqrt(precision) };
	}
	const only = others[0]!;
	if (precision === 0 && others.length === 1 && only.count === 1 && only.event.kind === "gaussian") {
		return {
			kind: "sampledGaussian",
			noiseMultiplier: only.event.noiseMultiplier,
			samplingProbability: only.samplingProbability,
		};
	}
	const pairs = others.map(pairOf);
	if (precision > 0) {
		const multiplier = 1 / Math.sqrt(precision);
		const pair = lossPairOf({ kind: "gaussian", noiseMultiplier: multiplier })!;
		pairs.push({ components: [{ pair, samplingProbability: 1, weight: 1 }], count: 1 });
	}
	return { kind: "pairs", pairs };
}

function collect(event: PrivacyEvent, count: number, into: Map<string, CountedMechanism>): void {
	if (count === 0) return;
	switch (event.kind) {
		case "composed":
			for (const part of event.events) collect(part, count, into);
			return;
		case "selfComposed":
			collect(event.event, count * event.count, into);
			return;
		case "repeatAndSelect":
			throw unsupported(event.kind);
		default: {
			const sampled = event.kind === "poissonSampled";
			const mechanism = sampled ? event.event : event;
			const samplingProbability = sampled ? event.samplingProbability : 1;
			const key = JSON.stringify([mechanism, samplingProbability]);
			const known = into.get(key);
			if (known === undefined) into.set(key, { event: mechanism, samplingProbability, count });
			else known.count += count;
		}
	}
}

function pairOf({ event, samplingProbability, count }: CountedMechanism): RepeatedStep {
	if (event.kind === "binomialGaussian") {
		const sampled = binomialGaussianPair(event);
		return { components: [{ ...sampled, weight: 1 }], count };
	}
	// Randomized response protects a record's answer, not its participation, so sampling does not apply.
	if (event.kind === "randomizedResponse" && samplingProbability < 1)
		throw unsupported(`sampled ${event.kind}`);
	const pair = lossPairOf(event);
	if (pair === undefined) throw unsupported(event.kind);
	return { components: [{ pair, samplingProbability, weight: 1 }], count };
}

function unsupported(kind: string): AlthingError {
	return new AlthingError(
		"privacy.unsupported_event",
		`No dominating pair is known for "${kind}". Use Renyi accounting.`,
		{ kind },
	);
}
