/** The acceptance criteria of the robustness experiments, including the controls that must fail. */
import { CLEAR_RULES } from "../../src/techniques/training/robustness/robustnessChoice.ts";
import type { AttackName } from "../../testnet/attacks/vectorAttacks.ts";
import type { DefenceName } from "./defences.ts";
import type { Task } from "./task.ts";
import { DIGITS, DIGITS_EPOCHS, DIGITS_GRADIENTS, MNIST } from "./task.ts";

/** One acceptance criterion of a part. Values are means over the seeds, in percentage points. */
export interface Requirement {
	readonly defence: DefenceName;
	readonly attack: AttackName;
	/** The minimum accuracy, or the maximum drop from the same part without attack and defense. */
	readonly accuracy?: { readonly atLeast: number } | { readonly belowClean: number };
	/** A negative control: the attack must succeed, as measured by this bound. */
	readonly fails?: { readonly accuracyBelow: number } | { readonly backdoorAbove: number };
	readonly backdoorBelow?: number;
}

export interface Part {
	readonly title: string;
	readonly task: Task;
	readonly defences: readonly DefenceName[];
	readonly attacks: readonly AttackName[];
	/** The attacks that a defense is measured under, if not all of them. */
	readonly only?: Partial<Record<DefenceName, readonly AttackName[]>>;
	readonly requirements: readonly Requirement[];
}

/** The published attacks. Our own attacks appear in the tables, but have no requirements. */
const PUBLISHED = [
	"label_flip",
	"sign_flip",
	"bit_flip",
	"gaussian",
	"alie",
	"inner_product",
	"inner_product_small",
	"min_max",
	"mimic",
	"garbage",
	"free_rider",
	"sybil",
] as const satisfies readonly AttackName[];

const BOUNDED = ["label_flip", "inner_product", "alie", "min_max", "garbage"] as const;

/** Attacks that reliably break the plain mean. */
const CONTROLS = ["sign_flip", "garbage"] as const;

const MNIST_ATTACKS = ["bit_flip", "label_flip", "mimic", "inner_product_small", "alie_small"] as const;

/** The two attacks in which, as in published experiments, attackers send gradients without momentum. */
const BARE = ["bit_flip_bare", "label_flip_bare"] as const;
const AS_PUBLISHED = [...BARE, "mimic", "inner_product_small", "alie_small"] as const;

/** The attacks that the enforced norm bound, the default for jobs, must withstand. */
const DEFAULT_STANDS = BOUNDED.map((attack) => ({
	defence: "norm_bound" as const,
	attack,
	accuracy: { belowClean: 5 },
}));

/** The measurements of a part that covers a job with default robustness settings. */
const OF_THE_DEFAULT = {
	defences: ["mean", "norm_bound"],
	attacks: ["none", ...BOUNDED],
	requirements: [...DEFAULT_STANDS, { defence: "mean", attack: "garbage", fails: { accuracyBelow: 50 } }],
} as const satisfies Omit<Part, "title" | "task">;

export const parts = {
	digits: {
		title: "digits, 5 attackers among 25 participants, Dirichlet 0.3",
		task: DIGITS,
		defences: ["mean", "norm_bound", "norm_bound_reputation"],
		attacks: ["none", ...PUBLISHED, "mimic_farthest", "aligned_drift"],
		requirements: [
			...DEFAULT_STANDS,
			...PUBLISHED.map((attack) => ({
				defence: "norm_bound_reputation" as const,
				attack,
				accuracy: { belowClean: 5 },
			})),
			...CONTROLS.map((attack) => ({
				defence: "mean" as const,
				attack,
				fails: { accuracyBelow: 50 },
			})),
			{ defence: "norm_bound", attack: "sign_flip", fails: { accuracyBelow: 88 } },
		],
	},
	gradients: {
		title: "default robustness, fedsgd: full-batch gradients, momentum 0.9",
		task: DIGITS_GRADIENTS,
		...OF_THE_DEFAULT,
	},
	epochs: {
		title: "default robustness, fedavg: two local epochs, no momentum",
		task: DIGITS_EPOCHS,
		...OF_THE_DEFAULT,
	},
	backdoor: {
		title: "backdoor by 1 of 25 participants, boosted 25 times, in the last 50 of 150 rounds on digits",
		task: { ...DIGITS, attackers: 1, attackFrom: 100 },
		defences: ["mean", "norm_bound", "norm_bound_reputation"],
		attacks: ["none", "backdoor"],
		requirements: [
			{
				defence: "norm_bound",
				attack: "backdoor",
				accuracy: { belowClean: 1 },
				backdoorBelow: 20,
			},
			{ defence: "mean", attack: "backdoor", fails: { backdoorAbove: 80 } },
		],
	},
	mnist: {
		title: "mnist10k, 5 attackers among 25 participants, sorted by label",
		task: MNIST,
		defences: ["mean", "centered_clipping_buckets", "geometric_median_buckets"],
		attacks: ["none", ...MNIST_ATTACKS, ...BARE, "mimic_farthest", "garbage"],
		only: {
			mean: ["none", "garbage"],
			centered_clipping_buckets: ["none", ...MNIST_ATTACKS, "mimic_farthest", "garbage"],
			geometric_median_buckets: ["none", ...MNIST_ATTACKS, ...BARE],
		},
		requirements: [
			...MNIST_ATTACKS.map((attack) => ({
				defence: "centered_clipping_buckets" as const,
				attack,
				accuracy: { belowClean: 1.5 },
			})),
			// Published: 98.7 without attack, at least 95 under each, and 85 under ALIE.
			...AS_PUBLISHED.map((attack) => ({
				defence: "geometric_median_buckets" as const,
				attack,
				accuracy: { belowClean: attack === "alie_small" ? 13.7 : 3.7 },
			})),
			{ defence: "mean", attack: "garbage", fails: { accuracyBelow: 50 } },
		],
	},
	rules: {
		title: "plaintext aggregation on digits, 5 attackers among 25 participants, Dirichlet 0.3",
		task: DIGITS,
		defences: ["mean", ...CLEAR_RULES, "mixed_trimmed_mean"],
		attacks: ["none", ...PUBLISHED],
		requirements: CONTROLS.map((attack) => ({
			defence: "mean" as const,
			attack,
			fails: { accuracyBelow: 50 },
		})),
	},
} as const satisfies Record<string, Part>;

export type PartName = keyof typeof parts;
