/**
 * One party that evaluates an arithmetic circuit with the others. It is a generator without I/O: it yields
 * its messages and is resumed with those of all parties. schedule.ts defines the order of operations, and
 * explains why nothing that depends on data is opened unchecked.
 *
 * ```ts
 * const party = new Party({ circuit, party: 0, threshold: 1, context });
 * yield* party.prepare(); // Preprocessing needs no inputs.
 * const computed = yield* party.compute(inputs);
 * ```
 */
import { AlthingError } from "#crypto/error.ts";
import { FIELDS, type Field } from "#crypto/mpc/fields/field.ts";
import type { Parties } from "#crypto/mpc/fields/setKeys.ts";
import { ProductRing } from "#crypto/mpc/products/encryptedProducts.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { type Circuit, type Register, SIGNED_BITS } from "../circuit.ts";
import { cutLike, joined } from "./elements.ts";
import { weightedBits } from "./inputBits.ts";
import { allInputs, type CircuitInput, elementsToShare, INPUT_BYTES_PER_TURN } from "./inputs.ts";
import { cheating, decodedFrom, type Exchange } from "./openings.ts";
import { needsEncryption } from "./pairs/preparedProducts.ts";
import { agreeOnRandomness, type Randomness } from "./randomness.ts";
import { type Opening, type Schedule, scheduleOf } from "./schedule.ts";
import { Vectors } from "./vectors.ts";

/** A secret-shared vector, as the sum of a public and a shared part. */
export interface SharedVector {
	/** The public part, which is the same for all parties. */
	readonly known: BigUint64Array;
	/** The party's shares. */
	readonly hidden: BigUint64Array;
}

export interface StageRun {
	readonly circuit: Circuit;
	/** This party's index. */
	readonly party: number;
	/** The number of parties that may be corrupt. */
	readonly threshold: number;
	/**
	 * 32 bytes that bind everything to one attempt at one stage of one job. They are the same for all parties
	 * and never reused.
	 */
	readonly context: Uint8Array;
	/** For two parties, if {@link ringFor} returns one. */
	readonly ring?: ProductRing | undefined;
}

/**
 * Loads the encryption ring if two parties have a circuit with many products. The first call takes a few
 * seconds.
 */
export async function ringFor(circuits: readonly Circuit[]): Promise<ProductRing | undefined> {
	const circuit = circuits.find((one) => one.parties === 2 && needsEncryption(one));
	if (circuit === undefined) return undefined;
	return ProductRing.open(FIELDS[circuit.field]);
}

/** A party's state after a stage. */
export interface Computed {
	readonly outputs: Readonly<Record<string, SharedVector>>;
	/** SHA-256 of all known parts. */
	readonly common: Uint8Array;
	/** Indices of parties whose wrong shares were corrected. */
	readonly liars: readonly number[];
}

export class Party {
	readonly #run: StageRun;
	readonly #own: Parties;
	readonly #field: Field;
	readonly #schedule: Schedule;
	readonly #vectors: Vectors;
	readonly #inputs: readonly CircuitInput[];
	readonly #truncationMasks = new Map<Register, BigUint64Array>();
	#randomness!: Randomness;

	constructor(run: StageRun) {
		const { circuit, party, threshold } = run;
		this.#run = run;
		this.#own = { parties: circuit.parties, threshold, party };
		this.#field = FIELDS[circuit.field];
		this.#schedule = scheduleOf(circuit);
		this.#inputs = allInputs(circuit);
		this.#vectors = new Vectors(circuit, this.#field, this.#schedule);
	}

	/** The names and lengths of the vectors that {@link compute} expects. */
	get inputs(): ReadonlyMap<string, number> {
		const own = this.#inputsOf(this.#own.party);
		return new Map(own.map(({ name, length }) => [name, length]));
	}

	/**
	 * Agrees on keys, generates random bits and products of random numbers, and checks them.
	 * @throws AlthingError `mpc.*`; its fact `places` lists the parties that certainly cheated
	 */
	*prepare(): Exchange<void> {
		const { context, circuit, ring } = this.#run;
		this.#randomness = yield* agreeOnRandomness(
			this.#field,
			this.#own,
			context,
			circuit,
			this.#schedule,
			ring,
		);
		const { preparation } = this.#randomness;
		try {
			this.#drawHiddenParts();
			this.#vectors.computeEarly();
			this.#vectors.computePrepared(0);
			for (const [round, registers] of this.#schedule.preparations.entries()) {
				yield* this.#prepareRound(registers);
				this.#vectors.computePrepared(round + 1);
			}
			yield* preparation.check();
		} finally {
			preparation.free();
		}
	}

	/**
	 * @param inputs integers below 2^53 in absolute value, matching {@link inputs}
	 * @throws AlthingError `mpc.bad_input` for invalid inputs, and the errors of {@link prepare}
	 */
	*compute(inputs: Readonly<Record<string, Float64Array>>): Exchange<Computed> {
		yield* this.#share(inputs);
		for (const { computed, opened } of this.#schedule.layers) {
			for (const register of computed) {
				this.#requireZeros(register);
				this.#vectors.computeLate(register);
			}
			if (opened.length > 0) yield* this.#openLayer(opened);
		}
		const outputs = mapped(this.#run.circuit.outputs, ({ from }) => this.#vectors.split(from));
		const known = Object.values(outputs).map((one) => this.#field.encode(one.known));
		const common = hashFields("althing/mpc-common/1", ...known);
		return { outputs, common, liars: [...this.#randomness.openings.liars] };
	}

	/** Draws all random hidden parts, in the same order at every party. */
	#drawHiddenParts(): void {
		const vectors = this.#vectors;
		for (const { register, range } of this.#inputs) {
			const masks = this.#randomness.maskShares(register);
			vectors.set(register, "hidden", range === undefined ? masks : weightedBits(this.#field, masks, range));
		}
		for (const [register, instruction] of this.#run.circuit.instructions.entries()) {
			const length = vectors.lengthOf(register);
			switch (instruction.op) {
				case "random":
					vectors.set(register, "hidden", this.#randomness.sharing.random(length));
					break;
				case "masks":
					vectors.set(register, "hidden", this.#integers.integers(length, instruction.bits));
			}
		}
		for (const { opened } of this.#schedule.layers)
			for (const { kind, register } of opened) {
				const length = vectors.lengthOf(register);
				if (kind === "remask")
					vectors.setRemasked(register, { hidden: this.#randomness.sharing.random(length) });
				if (kind !== "truncate") continue;
				const { shift } = this.#run.circuit.instructions[register] as { readonly shift: number };
				const { mask, shifted } = this.#integers.truncation(length, SIGNED_BITS, shift);
				this.#truncationMasks.set(register, mask);
				vectors.set(register, "hidden", this.#field.scale(shifted, -1n));
			}
	}

	/** @throws AlthingError `mpc.too_many_parties` */
	get #integers(): NonNullable<Randomness["integers"]> {
		const { integers } = this.#randomness;
		if (integers !== undefined) return integers;
		throw new AlthingError(
			"mpc.too_many_parties",
			`${this.#own.parties} parties are too many for fixed-point arithmetic.`,
		);
	}

	/** Prepares random bits and products of hidden parts. */
	*#prepareRound(registers: readonly Register[]): Exchange<void> {
		const vectors = this.#vectors;
		const drafts = registers.map((register) => {
			const isRandom = this.#run.circuit.instructions[register]?.op === "randomBits";
			const factors = isRandom ? undefined : vectors.hiddenFactors(register);
			return { register, length: vectors.lengthOf(register), factors };
		});
		const made = yield* this.#randomness.preparation.make(drafts);
		for (const [i, { register, factors }] of drafts.entries()) {
			const shares = made[i] as BigUint64Array;
			if (factors === undefined) vectors.set(register, "hidden", shares);
			else vectors.setPrepared(register, shares);
		}
	}

	/**
	 * Every party broadcasts its masked inputs. No input is used until all parties have received the same
	 * values and all bits are checked.
	 */
	*#share(inputs: Readonly<Record<string, Float64Array>>): Exchange<void> {
		const field = this.#field;
		const { encodingOf, maskValues, clients, openings, preparation } = this.#randomness;
		const own = this.#inputsOf(this.#own.party).map((input) =>
			encodingOf(input).encode(
				field.subtract(elementsToShare(field, input, inputs), maskValues(input.register)),
			),
		);
		const received = [...(yield* this.#broadcastInputs(Buffer.concat(own))), ...clients];
		const bits = received.map((bytes, place) => this.#receiveInputs(place, bytes));
		const coins = yield* openings.agree();
		for (const [register, { op }] of this.#run.circuit.instructions.entries())
			if (op === "coins")
				this.#vectors.set(register, "known", field.expand(coins, register, this.#vectors.lengthOf(register)));
		yield* preparation.requireBits(bits, coins);
	}

	/**
	 * Sends this party's masked inputs, in as many turns as the party with the largest inputs needs.
	 * @returns all masked inputs, indexed by party
	 * @throws AlthingError `mpc.malformed`
	 */
	*#broadcastInputs(own: Uint8Array): Exchange<Uint8Array[]> {
		const { encodingOf } = this.#randomness;
		const all = Array.from({ length: this.#own.parties }, (_, place) => {
			const sizes = this.#inputsOf(place).map((input) => encodingOf(input).bytesOf(input.sharedLength));
			return new Uint8Array(sizes.reduce((sum, size) => sum + size, 0));
		});
		const largest = Math.max(1, ...all.map(({ length }) => length));
		for (let at = 0; at < largest; at += INPUT_BYTES_PER_TURN) {
			const partOf = (bytes: Uint8Array) => bytes.subarray(at, at + INPUT_BYTES_PER_TURN);
			// Send a copy, because a view would carry its whole buffer to another thread.
			const received = yield new Array<Uint8Array>(all.length).fill(new Uint8Array(partOf(own)));
			for (const [place, part] of all.map(partOf).entries()) {
				if (received[place]?.length !== part.length) throw wrongInputSize(place);
				part.set(received[place]);
			}
		}
		return all;
	}

	/**
	 * Stores one party's masked inputs.
	 * @returns this party's shares of that party's input bits
	 * @throws AlthingError `mpc.malformed`
	 */
	#receiveInputs(place: number, bytes: Uint8Array): BigUint64Array {
		const field = this.#field;
		const { encodingOf, maskShares, openings } = this.#randomness;
		openings.note(bytes);
		const bits: BigUint64Array[] = [];
		let at = 0;
		for (const input of this.#inputsOf(place)) {
			const { register, range, sharedLength } = input;
			const encoding = encodingOf(input);
			const end = at + encoding.bytesOf(sharedLength);
			const known = decodedFrom(encoding, bytes.subarray(at, end), sharedLength, place);
			at = end;
			if (range === undefined) {
				this.#vectors.set(register, "known", known);
				continue;
			}
			this.#vectors.set(register, "known", field.addConstant(weightedBits(field, known, range), range.least));
			bits.push(field.add(known, maskShares(register)));
		}
		if (at !== bytes.length) throw wrongInputSize(place);
		return joined(bits);
	}

	/** @throws AlthingError `mpc.bad_input` */
	#requireZeros(register: Register): void {
		const instruction = this.#run.circuit.instructions[register];
		if (instruction?.op !== "require") return;
		if (this.#vectors.split(instruction.zeros).known.some((word) => word !== 0n))
			throw cheating("bad_input", "shared numbers that are out of bounds or inconsistent", [
				instruction.party,
			]);
	}

	*#openLayer(openings: readonly Opening[]): Exchange<void> {
		const field = this.#field;
		const shares = openings.map(({ kind, register }) => {
			if (kind === "open") return this.#vectors.share(register);
			if (kind === "truncate")
				return field.add(
					this.#vectors.share(register),
					this.#truncationMasks.get(register) as BigUint64Array,
				);
			return field.subtract(this.#vectors.value(register), this.#vectors.remask(register));
		});
		const opened = cutLike(yield* this.#randomness.openings.open(joined(shares)), shares);
		for (const [i, { kind, register }] of openings.entries()) {
			const values = opened[i] as BigUint64Array;
			if (kind === "remask") this.#vectors.setRemasked(register, { known: values });
			else if (kind === "open") this.#vectors.set(register, "known", values);
			else {
				const { shift } = this.#run.circuit.instructions[register] as { readonly shift: number };
				this.#vectors.set(register, "known", field.shiftRight(values, shift));
			}
		}
	}

	#inputsOf(place: number): CircuitInput[] {
		return this.#inputs.filter(({ party }) => party === place);
	}
}

function wrongInputSize(place: number): AlthingError {
	return cheating("malformed", "sent inputs of the wrong size", [place]);
}

function mapped<From, To>(
	record: Readonly<Record<string, From>>,
	map: (value: From) => To,
): Record<string, To> {
	return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, map(value)]));
}
