/**
 * Aggregates rounds with real sessions in one process, and computes the same rule in plaintext for
 * comparison.
 */

import { minSafeSurvivors } from "../../crypto/aggregation/limits.ts";
import { centredResidue } from "../../crypto/masking/signProjection.ts";
import { type SigningKey, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import type { ValidationRules } from "../../protocols/aggregation/configuration/validationRules.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { mean, norm, type Vectors } from "../../src/techniques/training/robustness/vectors.ts";
import { type ReleasedSum, sumInOneProcess } from "../aggregation/sumInOneProcess.ts";

const MODULUS_BITS = 24;
const MODULUS = 2 ** MODULUS_BITS;
/** The first round's bound in integer units. */
const BOUND_UNITS = 60_000;

interface Rounded {
	/** The indices of the members in the sum. */
	readonly survivors: readonly number[];
	/** Their mean. */
	readonly aggregate: Float64Array;
	/** The survivors' norms, as reported by input validation. */
	readonly norms: readonly number[];
}

export interface ComparedRound {
	readonly protocol: Rounded;
	/** The rule in the clear, on the exact vectors. */
	readonly clear: Pick<Rounded, "survivors" | "aggregate">;
	/** The proven offenders so far, which are excluded from later rounds. */
	readonly excluded: readonly number[];
}

export class ProtocolRounds {
	readonly #keys: readonly SigningKey[];
	readonly #peers: readonly PeerId[];
	readonly #length: number;
	readonly #attackers: number;
	readonly #scale: number;
	readonly #excluded = new Set<number>();
	#round = 0;

	/** @param firstBound L2 bound of the first round; later ones are no larger */
	constructor(setting: {
		readonly sites: number;
		readonly attackers: number;
		readonly length: number;
		readonly firstBound: number;
		readonly seed: number;
	}) {
		const random = seededRandomForTests(setting.seed);
		const seeds = Array.from({ length: setting.sites }, () =>
			Uint8Array.from({ length: 32 }, () => random() * 256),
		);
		this.#keys = seeds.map(signingKeyFromSeed).sort((a, b) => (a.peer < b.peer ? -1 : 1));
		this.#peers = this.#keys.map(({ peer }) => peer);
		this.#length = setting.length;
		this.#attackers = setting.attackers;
		this.#scale = BOUND_UNITS / setting.firstBound;
	}

	/** Half a unit of the encoding, which is the maximum rounding error of a mean. */
	get rounding(): number {
		return 0.5 / this.#scale;
	}

	/** Runs one round over the vectors of all members that are not excluded. */
	run(vectors: Vectors, bound: number): ComparedRound {
		const asked = [...vectors.keys()].filter((index) => !this.#excluded.has(index));
		const inputs = vectors.map((vector) => this.#encoded(vector));
		const rules: ValidationRules = {
			coordinates: this.#length,
			// The vectors are synthetic, so there is nothing to protect.
			privateInputs: true,
			normBound: bound * this.#scale + Math.sqrt(this.#length) / 2,
		};
		const released = this.#sum(inputs, asked, rules);
		const within = asked.filter((index) => norm(vectors[index]!) * this.#scale <= rules.normBound);
		const clear = { survivors: within, aggregate: mean(vectors, within) };
		for (const { peer } of released.screening?.offenders ?? []) this.#excluded.add(this.#peers.indexOf(peer));
		this.#round++;
		const survivors = released.survivors.map((peer) => this.#peers.indexOf(peer));
		return {
			protocol: {
				survivors,
				aggregate: Float64Array.from(
					released.sum,
					(value) => centredResidue(value, MODULUS_BITS) / this.#scale / survivors.length,
				),
				norms: (released.screening?.norms ?? []).map((length) => length / this.#scale),
			},
			clear,
			excluded: [...this.#excluded].sort((a, b) => a - b),
		};
	}

	#encoded(vector: Float64Array): Uint32Array {
		return Uint32Array.from(vector, (value) => {
			const rest = Math.round(value * this.#scale) % MODULUS;
			return rest < 0 ? rest + MODULUS : rest;
		});
	}

	/** Returns the sum that all members of a session release. */
	#sum(inputs: readonly Uint32Array[], asked: readonly number[], screening: ValidationRules): ReleasedSum {
		const all = sumInOneProcess({
			keys: this.#keys,
			corruption: this.#attackers,
			rules: {
				round: this.#round,
				selected: asked.map((index) => this.#peers[index]!),
				minimumSurvivors: minSafeSurvivors(this.#attackers),
				length: this.#length,
				modulusBits: MODULUS_BITS,
				cohort: { graph: "complete" },
				screening,
			},
			input: (index) => inputs[index]!,
		});
		const [first] = all;
		const differs = (other: ReleasedSum | undefined) =>
			other?.screening?.sound !== true || other.sum.some((value, i) => value !== first?.sum[i]);
		if (first === undefined || all.some(differs))
			throw new Error(`round ${this.#round} has no sum that all members release alike`);
		return first;
	}
}
