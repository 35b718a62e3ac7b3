/** The attacks that testnet nodes can run: model poisoning and data poisoning. */

import type { Dataset } from "../../src/data/dataset.ts";
import { withBackdoor, withFlippedLabels } from "./poisonedRecords.ts";
import type { AttackName } from "./vectorAttacks.ts";

interface AttackOfNode {
	/** The attack on the node's update. `noise` replaces the whole vector, as wrong masks would. */
	readonly vector?: AttackName | "noise";
	/** Poisons the node's records, whose labels are indices into `labelNames`. */
	readonly records?: (data: Dataset, upperEnd: (feature: number) => number) => Dataset;
	/**
	 * The minimum number of attackers. Two or more pool their honest updates to estimate everyone's, because
	 * masking hides the others.
	 */
	readonly least: number;
}

const flipped = (data: Dataset) => withFlippedLabels(data, data.labelNames.length);

export const nodeAttacks = {
	"label-flip": { records: flipped, least: 1 },
	"sign-flip": { vector: "sign_flip", least: 1 },
	"bit-flip": { vector: "bit_flip", least: 1 },
	gaussian: { vector: "gaussian", least: 1 },
	alie: { vector: "alie", least: 2 },
	"inner-product": { vector: "inner_product", least: 1 },
	"min-max": { vector: "min_max", least: 2 },
	mimic: { vector: "mimic", least: 2 },
	backdoor: { records: withBackdoor, vector: "backdoor", least: 1 },
	"garbage-masks": { vector: "noise", least: 1 },
	"free-rider": { vector: "free_rider", least: 1 },
	sybil: { records: flipped, vector: "sybil", least: 2 },
} as const satisfies Record<string, AttackOfNode>;

export type NodeAttack = keyof typeof nodeAttacks;

/** A group of colluding attackers. */
export interface Ring {
	/** The folder through which the attackers share their updates. */
	readonly folder: string;
	readonly attackers: number;
	/** The number of participants in the whole federation. */
	readonly participants: number;
	/** This attacker's zero-based index. */
	readonly place: number;
}

export function isNodeAttack(name: string): name is NodeAttack {
	return Object.hasOwn(nodeAttacks, name);
}

export function attackOf(name: NodeAttack): AttackOfNode {
	return nodeAttacks[name];
}
