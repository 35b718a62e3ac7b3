/** Validates privacy events that were decoded or built from untrusted parameters. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { MAX_SITES, type PrivacyEvent } from "./events.ts";

const positive = z.number().positive();
const mechanismSchemas = [
	z.strictObject({ kind: z.literal("gaussian"), noiseMultiplier: positive }),
	z.strictObject({ kind: z.literal("laplace"), scale: positive }),
	z.strictObject({ kind: z.literal("discreteGaussian"), sigma: positive, sensitivity: z.int().min(1) }),
	z.strictObject({ kind: z.literal("discreteLaplace"), scale: positive, sensitivity: z.int().min(1) }),
	z.strictObject({
		kind: z.literal("skellam"),
		variance: positive,
		l1Sensitivity: positive,
		l2Sensitivity: positive,
	}),
	z.strictObject({
		kind: z.literal("randomizedResponse"),
		categories: z.int().min(2),
		noiseProbability: z.number().gt(0).lte(1),
	}),
	z.strictObject({ kind: z.literal("pureDp"), epsilon: positive }),
	z.strictObject({ kind: z.literal("boundedRange"), epsilon: positive }),
	z.strictObject({ kind: z.literal("permuteAndFlip"), epsilon: positive }),
	z.strictObject({ kind: z.literal("zeroConcentrated"), rho: positive }),
] as const;

/**
 * The schema of a decoded event. It rejects events that no accountant here can bound: no noise, or more than
 * one level of sampling.
 */
export const privacyEventSchema: z.ZodType<PrivacyEvent> = z.lazy(() =>
	z.discriminatedUnion("kind", [
		...mechanismSchemas,
		z.strictObject({
			kind: z.literal("poissonSampled"),
			samplingProbability: z.number().gt(0).lte(1),
			event: z.discriminatedUnion("kind", mechanismSchemas),
		}),
		z.strictObject({
			kind: z.literal("binomialGaussian"),
			sites: z.int().min(2).max(MAX_SITES),
			samplingProbability: z.number().gt(0).lt(1),
			noiseMultiplier: positive,
		}),
		z.strictObject({
			kind: z.literal("selfComposed"),
			event: privacyEventSchema,
			count: z.int().gte(0),
		}),
		z.strictObject({ kind: z.literal("composed"), events: z.array(privacyEventSchema) }),
		z.strictObject({
			kind: z.literal("repeatAndSelect"),
			event: privacyEventSchema,
			meanTrials: positive,
			shape: z.union([z.number().gt(-1), z.literal("poisson")]),
		}),
	]),
);

/**
 * Validates an event and returns it.
 * @throws AlthingError `privacy.bad_event`, naming the parameter that is out of range (zero noise is invalid)
 */
export function checkedEvent<Event extends PrivacyEvent>(event: Event): Event {
	const parsed = privacyEventSchema.safeParse(event);
	if (parsed.success) return event;
	const issue = parsed.error.issues[0];
	throw new AlthingError(
		"privacy.bad_event",
		`The privacy event "${event.kind}" is not valid at "${issue?.path.join(".") ?? ""}": ${issue?.message ?? "unknown shape"}.`,
		{ kind: event.kind },
	);
}
