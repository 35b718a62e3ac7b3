/**
 * Which features are stable, which are experimental, and why. Disclosure statements take their status from this table, and
 * `npm run docs` writes it into docs/reference/experimental.md and the status columns of README.md and SECURITY.md.
 */
import type { Disclosure } from "./disclosure.ts";

export interface FeatureStatus {
	readonly name: string;
	/** Why the feature is experimental, in sentences that can stand alone in a statement. Absent if it is stable. */
	readonly reason?: string;
	/** What is our own in a stable feature, as a clause. */
	readonly caveat?: string;
}

function unreviewed(name: string, claim: string, further?: string): FeatureStatus {
	return { name, reason: `${claim} and has had no independent review.${further ? ` ${further}` : ""}` };
}

function ownProtocol(name: string, further?: string): FeatureStatus {
	return unreviewed(name, `${name} is our own protocol`, further);
}

const LENGTH_ONLY =
	"In a round with a corrupt coordinator it limits only the length of the sum, not its direction.";

export const FEATURES = {
	// The federation, which every job uses. No statement repeats these.
	consensus: { name: "BFT consensus" },
	auditLog: { name: "Audit log, witnessing and compliance evidence" },
	thresholdUses: { name: "Threshold signing, decryption and beacon" },
	membership: unreviewed("Membership, amendments and job agreement", "Their protocol is our own"),
	offers: unreviewed("Dataset offers", "Their protocol is our own"),
	thresholdKey: unreviewed(
		"Threshold key generation",
		"Replacing its broadcast by consensus is our own design",
	),
	reconciliation: ownProtocol("Log reconciliation"),

	// Secure sums
	secureAggregation: { name: "Secure aggregation", caveat: "our changes to the protocol need review" },
	fastRounds: unreviewed(
		"Fast rounds",
		"Secure aggregation may run fast rounds, whose protocol is our own",
		"In them, corrupt members can get an honest coordinator replaced. Any participant can turn them off with policy.fastRounds: false in node.yaml.",
	),

	// Training and statistics
	training: { name: "Federated learning" },
	differentialPrivacy: { name: "DP-SGD and distributed differential privacy" },
	persons: {
		name: "Privacy per person",
		caveat: "our accounting for a person at several organizations needs review",
	},
	derivation: { name: "Cohorts and derived columns" },
	queries: { name: "Differentially private queries" },
	correlatedNoise: unreviewed("Correlated noise", "The proof for distributed correlated noise is our own"),
	automaticOptimizer: unreviewed("Training without tuning", "The automatic optimizer is our own design"),
	trainers: {
		name: "Custom trainers",
		reason: "The node tests an attached trainer's code but cannot verify it.",
	},
	gossip: ownProtocol("Gossip"),
	exactTrees: { name: "Boosted trees and explainable boosting without noise" },
	exactSplines: unreviewed(
		"Boosted splines without noise",
		"The encoding of the sums is our own",
		"No node can verify the totals.",
	),
	privateTrees: unreviewed(
		"Private boosted trees and explainable boosting",
		"The sensitivity analysis of the histograms is our own",
	),
	privateStudies: unreviewed("Private studies", "The design of a study's private estimators is our own"),
	exactStudies: unreviewed(
		"Exact studies",
		"An exact study's encoding of its sums is our own",
		"No node can verify the totals.",
	),
	ray: {
		name: "Ray clusters",
		reason: "Whoever can run a Ray task can read the records and falsify sums, and the node cannot tell.",
	},

	// Robustness
	plaintextRobustness: { name: "Robust aggregation in plaintext" },
	normBound: ownProtocol("Robustness mode norm_bound", LENGTH_ONLY),
	reputation: ownProtocol("Robustness mode reputation", LENGTH_ONLY),
	sharedRobustness: ownProtocol("Robustness mode secret_sharing"),
	bucketed: {
		name: "Robustness mode bucketed",
		reason: "Robustness mode bucketed was retired because it reveals small sums.",
	},
	strict: ownProtocol("Robustness mode strict", `${LENGTH_ONLY} It was retired.`),

	// Vertical learning
	vertical: ownProtocol("Vertical learning"),
	exactSplitLearning: {
		name: "Split learning without noise",
		reason: "Without noise, split learning reveals every training label.",
	},
	verticalTrees: unreviewed(
		"Vertical trees",
		"The proof that charges the choice of splits as a Gaussian mechanism is our own",
	),

	// PSI
	psiLists: { name: "Two-party PSI of record lists with x25519 or published_set" },
	psiCounts: {
		name: "PSI counts",
		reason:
			"A known weakness: a modified node learns which keys are common, unnoticed, and not only how many.",
	},
	psiExtraKeys: unreviewed(
		"PSI sums and noise",
		"Encoding values or noise as extra keys is our own construction",
	),
	psiProofs: unreviewed(
		"PSI with ristretto255",
		"Adding commitments and proofs to Diffie-Hellman PSI is our own composition",
	),
	psiOfMany: unreviewed("Multi-party PSI", "Multi-party PSI is our own composition of published protocols"),

	// Joint computation
	mpc: unreviewed(
		"MPC by secret sharing",
		"Our secret sharing protocol is a new combination of published parts",
	),
	garbledCircuits: unreviewed(
		"Garbled circuits",
		"The garbled circuit protocol, with its checks, is our own",
	),
	homomorphicSums: {
		name: "Homomorphic sums",
		reason:
			"The threshold encryption is published, but our proofs of correct encryption and our noise flooding parameters have had no independent review.",
	},
	homomorphicRegression: unreviewed(
		"Homomorphic regression",
		"The protocol is our own",
		"Gradients are exact and can be solved for individual labels and column values.",
	),
	obliviousTransfer: unreviewed("Oblivious transfer", "Its consistency check departs from the published one"),
	proofs: unreviewed("Zero-knowledge proofs", "Their extension to products in any equation is our own"),
} as const satisfies Record<string, FeatureStatus>;

export type Feature = keyof typeof FEATURES;

type Status = Pick<Disclosure, "status" | "statusReason">;

/**
 * Returns the status of a job that uses these features.
 * @param features entries that are `false` are left out
 * @param before the job's status without them
 */
export function statusOf(features: readonly (Feature | false)[], before?: Status): Status {
	const used: FeatureStatus[] = features.flatMap((feature) => (feature ? [FEATURES[feature]] : []));
	const statusReason = [before?.statusReason, ...used.map(({ reason }) => reason)].filter(Boolean).join(" ");
	return statusReason === "" ? { status: "stable" } : { status: "experimental", statusReason };
}
