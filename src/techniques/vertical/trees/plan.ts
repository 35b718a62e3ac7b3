/**
 * The noise of vertical trees, and its privacy cost for each organization's rows. The proof is in
 * ../README.md.
 */
import { AlthingError } from "#crypto/error.ts";
import type { ContributionFacts, RoundCharge } from "#src/jobs/charges.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { calibrate } from "#src/privacy/accounting/calibration.ts";
import { composed, gaussian, type PrivacyEvent, selfComposed } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { slackDelta } from "#src/privacy/noiseShares.ts";
import { accountedDelta, slackEpsilon } from "#src/privacy/slack.ts";
import { sumsPerLeaf } from "./gradients.ts";
import { noiseSizes } from "./noise.ts";
import { noiseProbabilityFor } from "./randomizedLabels.ts";
import { outputsOf, type VerticalTreesJob } from "./specification.ts";

export interface VerticalTreesPlan {
	readonly organizations: number;
	/** The probability that a label is replaced by a uniformly random class. */
	readonly noiseProbability: number;
	/** The noise multiplier z for all trees of an organization without labels. */
	readonly noiseMultiplier: number;
	/**
	 * The noise multiplier z for all trees of the label holder, which is also charged for the randomized
	 * labels.
	 */
	readonly labelHolderMultiplier: number;
}

/** The levels of a contribution, which state what its organization drew noise for in that round. */
export const DRAWN = { nothing: 0, trees: 1, labelsAndTrees: 2 } as const;

/** The limit exists because every round's state contains all organizations' trees. */
const MAX_ORGANIZATIONS = 16;
const LABEL_SHARE = 0.7;
/**
 * By default, the odds that a published label is correct are capped regardless of epsilon, so at least about
 * 12% are wrong.
 */
const MAX_LABEL_LOG_ODDS = 2;

/** @throws AlthingError `job.invalid`, `privacy.unreachable_target` */
export function planVerticalTrees(
	spec: VerticalTreesJob,
	{ participants }: Participation,
): VerticalTreesPlan {
	if (participants > MAX_ORGANIZATIONS)
		throw new AlthingError(
			"job.invalid",
			`vertical trees support at most ${MAX_ORGANIZATIONS} organizations, not ${participants}`,
		);
	const classes = spec.data.classes.length;
	const { epsilon, delta, labelEpsilon } = spec.privacy;
	const usual = Math.min(LABEL_SHARE * epsilon, MAX_LABEL_LOG_ODDS + Math.log(classes - 1));
	const noiseProbability = noiseProbabilityFor(labelEpsilon ?? usual, classes);
	const target = { epsilon, delta: accountedDelta(delta) };
	return {
		organizations: participants,
		noiseProbability,
		noiseMultiplier: calibrate({ ...target, eventOf: gaussian }),
		labelHolderMultiplier: calibrate({
			...target,
			eventOf: (z) => labelHolderEvent(spec, noiseProbability, z),
		}),
	};
}

function labelHolderEvent(
	{ data }: VerticalTreesJob,
	noiseProbability: number,
	noiseMultiplier: number,
): PrivacyEvent {
	return composed(
		{ kind: "randomizedResponse", categories: data.classes.length, noiseProbability },
		gaussian(noiseMultiplier),
	);
}

/**
 * Charges the whole cost in the round in which an organization draws its noise. Other rounds charge an empty
 * event, because the ledger's audit expects a charge for each. Both partitions pay, because aligned records
 * can come from either.
 */
export function verticalTreesCharges(
	spec: VerticalTreesJob,
	plan: VerticalTreesPlan,
	{ level, samplerDistance }: Pick<ContributionFacts, "level" | "samplerDistance">,
): RoundCharge[] {
	const { model, data, privacy } = spec;
	const holdsLabels = level === DRAWN.labelsAndTrees;
	const z = holdsLabels ? plan.labelHolderMultiplier : plan.noiseMultiplier;
	const draws = level === DRAWN.nothing ? 0 : 1;
	const event = holdsLabels
		? labelHolderEvent(spec, plan.noiseProbability, z)
		: selfComposed(gaussian(z), draws);
	const extraDelta = slackDelta({
		sigmaLocal: noiseSizes(z, model).leafSigma,
		length: draws * model.trees * 2 ** model.depth * sumsPerLeaf(outputsOf(data.classes)),
		maximumContributors: 1,
		samplerDistance,
		epsilon: slackEpsilon(privacy.epsilon),
	});
	return PARTITIONS.map((partition) => ({ partition, event, extraDelta, standing: true }));
}
