/**
 * Yao's garbled circuits. The garbler encrypts a circuit gate by gate. The evaluator runs it on wire labels
 * that reveal nothing, and learns only the outputs that it is given the means to decode.
 *
 * Uses half gates with free XOR (Zahur, Rosulek and Evans 2015, eprint 2014/756): an AND gate costs two
 * 16-byte blocks, and all other gates are free.
 */
import { AlthingError } from "../../error.ts";
import { forEachChunk } from "../../masking/maskStream.ts";
import { hashFields } from "../../primitives/hash.ts";
import type { BooleanCircuit, Row } from "./circuit.ts";
import { type Gates, gatesFor } from "./gates.ts";
import { LABEL_BYTES, LABEL_WORDS, LabelHash } from "./labelHash.ts";
import { type Schedule, scheduleOf } from "./schedule.ts";

/** The number of AND gates per piece of a garbled circuit. The last piece may be shorter. */
const PIECE_ANDS = 2 ** 16;
const BYTES_PER_AND = 2 * LABEL_BYTES;
/** Bytes per AES batch, sized to stay in the processor's cache. */
const BATCH_BYTES = 2 ** 16;

/** The number of {@link Labelled.inputSums}. Wrong labels pass with probability 2^-64. */
export const SUMS = 64;

/** Returns the size in bytes of each piece of the garbled circuit. */
export function pieceLengths({ ands }: Pick<BooleanCircuit, "ands">): number[] {
	return Array.from(
		{ length: Math.ceil(ands / PIECE_ANDS) },
		(_, i) => BYTES_PER_AND * Math.min(PIECE_ANDS, ands - i * PIECE_ANDS),
	);
}

/** The gates.wat functions and the AES input size that each role uses for an AND gate. */
const ROLES = {
	garbles: { layOut: "layOutPairs", tweak: "tweakPairs", combine: "garble", blockBytes: 4 * LABEL_BYTES },
	evaluates: { layOut: "layOut", tweak: "tweak", combine: "evaluate", blockBytes: 2 * LABEL_BYTES },
} as const;

/** AND gate lanes that are queued for the next hash batch. Offsets are in bytes. */
interface Waiting {
	readonly a: number;
	readonly b: number;
	readonly to: number;
	/** The position of the first lane in the batch. */
	readonly at: number;
	readonly lanes: number;
}

export interface Span {
	readonly first: number;
	readonly count: number;
}

/** Runs a circuit on wire labels. This is the logic shared by garbler and evaluator. */
abstract class Labelled {
	/** The labels of all input lanes, in row order. Fill them before the first piece. */
	readonly inputs: Uint8Array;
	protected readonly gates: Gates;
	readonly #circuit: BooleanCircuit;
	readonly #schedule: Schedule;
	readonly #hash: LabelHash;
	readonly #role: (typeof ROLES)[keyof typeof ROLES];
	#waiting: Waiting[] = [];
	/** The numbers of queued and of completed AND gates. */
	#waits = 0;
	#done = 0;

	/** @param hashKey 16 bytes that neither party chose, shared by both and unique to this circuit */
	constructor(circuit: BooleanCircuit, hashKey: Uint8Array, role: keyof typeof ROLES) {
		this.#circuit = circuit;
		this.#schedule = scheduleOf(circuit);
		this.#hash = new LabelHash(hashKey);
		this.#role = ROLES[role];
		this.gates = gatesFor(this.#schedule.lanes);
		const inputLanes = circuit.gates.reduce((sum, { op, lanes }) => (op === "input" ? sum + lanes : sum), 0);
		const first = this.gates.labelsAt.value;
		this.inputs = this.gates.bytes.subarray(first, first + inputLanes * LABEL_BYTES);
	}

	/**
	 * Computes random linear combinations of input labels, as a consistency check. Two parties' sums agree up
	 * to the offset only if their labels do. The garbler uses each lane's label with color bit 0, and the
	 * evaluator uses the label that it holds.
	 * @param key 32 bytes that were unknown when the labels were handed out
	 * @param spans ranges of input lanes
	 * @param masks the first of {@link SUMS} lanes, each of which masks one sum
	 * @returns one label per sum
	 */
	inputSums(key: Uint8Array, spans: readonly Span[], masks: number): Uint8Array {
		const { bytes, bitsAt, onceAt } = this.gates;
		// Four-word partial sums, indexed by group of eight sums and by the value of the group's byte.
		const parts = new Int32Array(bytes.buffer, onceAt.value, (SUMS / 8) * 256 * LABEL_WORDS).fill(0);
		for (const [i, { first, count }] of spans.entries())
			forEachChunk(2 * count, hashFields("althing/label-sums/1", key, i), (offset, words) => {
				bytes.set(new Uint8Array(words.buffer, words.byteOffset, words.byteLength), bitsAt.value);
				this.gates.addToSums(this.inputs.byteOffset + (first + offset / 2) * LABEL_BYTES, words.length / 2);
			});
		const sums = new Int32Array(this.inputs.slice(masks * LABEL_BYTES, (masks + SUMS) * LABEL_BYTES).buffer);
		for (let sum = 0; sum < SUMS; sum++)
			for (let value = 0; value < 256; value++) {
				if (((value >> (sum & 7)) & 1) === 0) continue;
				const part = ((sum >> 3) * 256 + value) * LABEL_WORDS;
				for (let w = 0; w < LABEL_WORDS; w++)
					(sums[sum * LABEL_WORDS + w] as number) ^= parts[part + w] as number;
			}
		return new Uint8Array(sums.buffer);
	}

	/** Yields before the first gate of each piece, so that the caller can supply or collect the table. */
	protected *run(): Generator<void, void, void> {
		const batchAnds = BATCH_BYTES / this.#role.blockBytes;
		for (const step of this.#schedule.steps) {
			if (step.kind === "free") {
				this.#carryOut(step.row, step.gate);
				continue;
			}
			for (const { row, gate } of step.gates) {
				const [a, b, to] = [this.#placeOf(gate.a), this.#placeOf(gate.b), this.#placeOf(row)];
				for (let lane = 0; lane < gate.lanes;) {
					const inPiece = (this.#done + this.#waits) % PIECE_ANDS;
					if (inPiece === 0) yield;
					const lanes = Math.min(gate.lanes - lane, batchAnds - this.#waits, PIECE_ANDS - inPiece);
					const from = lane * LABEL_BYTES;
					this.#add({ a: a + from, b: b + from, to: to + from, at: this.#waits, lanes });
					lane += lanes;
					if (this.#waits === batchAnds || inPiece + lanes === PIECE_ANDS) this.#flush();
				}
			}
			if (this.#waits > 0) this.#flush();
		}
	}

	#add(waiting: Waiting): void {
		const { layOut, blockBytes } = this.#role;
		const { a, b, at, lanes } = waiting;
		this.gates[layOut](a, b, at * blockBytes, lanes);
		this.#waiting.push(waiting);
		this.#waits += lanes;
	}

	#flush(): void {
		const { gates } = this;
		const { tweak, combine, blockBytes } = this.#role;
		const [count, waiting, inPiece] = [this.#waits, this.#waiting, this.#done % PIECE_ANDS];
		const blocks = gates.bytes.subarray(gates.blocksAt.value, gates.blocksAt.value + count * blockBytes);
		this.#hash.encrypt(blocks, gates.bytes.subarray(gates.onceAt.value));
		gates[tweak](this.#done, count);
		this.#hash.encrypt(blocks, gates.bytes.subarray(gates.twiceAt.value));
		for (const { a, b, to, at, lanes } of waiting)
			gates[combine](a, b, to, at * blockBytes, (inPiece + at) * BYTES_PER_AND, lanes);
		this.#done += count;
		[this.#waits, this.#waiting] = [0, []];
	}

	#carryOut(row: Row, gate: Extract<Schedule["steps"][number], { kind: "free" }>["gate"]): void {
		const { gates } = this;
		const [a, to, bytes] = [this.#placeOf(gate.a), this.#placeOf(row), gate.lanes * LABEL_BYTES];
		switch (gate.op) {
			case "xor":
				gates.xor(a, this.#placeOf(gate.b), to, gate.lanes);
				return;
			case "not":
				gates.not(a, to, gate.lanes);
				return;
			case "part":
				gates.bytes.copyWithin(to, a + gate.from * LABEL_BYTES, a + gate.from * LABEL_BYTES + bytes);
				return;
			case "join": {
				const [first, b] = [this.#lanesOf(gate.a) * LABEL_BYTES, this.#placeOf(gate.b)];
				gates.bytes.copyWithin(to, a, a + first);
				gates.bytes.copyWithin(to + first, b, b + bytes - first);
			}
		}
	}

	/** Returns a view of a row's labels, valid while the row is live. */
	protected rowOf(row: Row): Uint8Array {
		const at = this.#placeOf(row);
		return this.gates.bytes.subarray(at, at + this.#lanesOf(row) * LABEL_BYTES);
	}

	/** Returns a view of the current piece in the kernel's memory. */
	protected table(bytes: number): Uint8Array {
		const at = this.gates.tableAt.value;
		return this.gates.bytes.subarray(at, at + bytes);
	}

	#placeOf(row: Row): number {
		return this.gates.labelsAt.value + (this.#schedule.places[row] as number) * LABEL_BYTES;
	}

	#lanesOf(row: Row): number {
		return this.#circuit.gates[row]?.lanes as number;
	}
}

/** The garbler, which holds the labels for 0. */
export class Garbling extends Labelled {
	readonly #pieces: readonly number[];

	/** @param difference the secret 16-byte free-XOR offset, from {@link differenceFrom} */
	constructor(circuit: BooleanCircuit, hashKey: Uint8Array, difference: Uint8Array) {
		super(circuit, hashKey, "garbles");
		this.#pieces = pieceLengths(circuit);
		this.gates.bytes.set(difference, this.gates.differenceAt.value);
	}

	/**
	 * Returns the labels that encode these bits on consecutive input lanes.
	 * @param first the index of the first input lane
	 * @param bits 0 or 1 per lane
	 * @param labels the output buffer
	 */
	inputLabels(
		first: number,
		bits: Uint8Array,
		labels = new Uint8Array(bits.length * LABEL_BYTES),
	): Uint8Array {
		const { bytes, blocksAt } = this.gates;
		this.#inBatches(first, bits.length, (from, lane, lanes) => {
			bytes.set(bits.subarray(lane, lane + lanes), this.gates.bitsAt.value);
			this.gates.choose(from, blocksAt.value, lanes);
			labels.set(bytes.subarray(blocksAt.value, blocksAt.value + lanes * LABEL_BYTES), lane * LABEL_BYTES);
		});
		return labels;
	}

	/**
	 * Reassigns input lanes so that their current labels encode these bits. An evaluator that already holds
	 * those labels needs no others.
	 */
	fixInputs(first: number, bits: Uint8Array): void {
		this.#inBatches(first, bits.length, (from, lane, lanes) => {
			this.gates.bytes.set(bits.subarray(lane, lane + lanes), this.gates.bitsAt.value);
			this.gates.choose(from, from, lanes);
		});
	}

	/** Makes the color bit of these lanes' labels equal to their value, for inputs that the evaluator knows. */
	revealInputs(first: number, count: number): void {
		this.#inBatches(first, count, (from, _, lanes) => this.gates.clearColours(from, from, lanes));
	}

	/** Yields the garbled circuit in order, in pieces of {@link pieceLengths} bytes. */
	*pieces(): Generator<Uint8Array, void, void> {
		const run = this.run();
		run.next();
		for (const length of this.#pieces) {
			run.next();
			yield this.table(length).slice();
		}
	}

	/** Returns an output's labels for 0 or 1. Call it after all pieces have been generated. */
	outputLabels(row: Row, bit: 0 | 1): Uint8Array {
		const labels = this.rowOf(row).slice();
		if (bit === 0) return labels;
		const difference = this.gates.bytes.subarray(this.gates.differenceAt.value);
		return labels.map((byte, i) => byte ^ (difference[i % LABEL_BYTES] as number));
	}

	#inBatches(first: number, count: number, use: (from: number, lane: number, lanes: number) => void): void {
		for (let lane = 0; lane < count; lane += BATCH_BYTES / LABEL_BYTES)
			use(
				this.inputs.byteOffset + (first + lane) * LABEL_BYTES,
				lane,
				Math.min(count - lane, BATCH_BYTES / LABEL_BYTES),
			);
	}
}

/** The evaluator, which holds one label per lane. */
export class Evaluation extends Labelled {
	readonly #lengths: number[];
	readonly #run: Generator<void, void, void>;

	constructor(circuit: BooleanCircuit, hashKey: Uint8Array) {
		super(circuit, hashKey, "evaluates");
		this.#lengths = pieceLengths(circuit);
		this.#run = this.run();
	}

	/** Starts the evaluation. All input labels must be set. */
	start(): void {
		this.#run.next();
	}

	/**
	 * Evaluates the next piece.
	 * @throws AlthingError `circuits.truncated` if it has the wrong length
	 */
	take(piece: Uint8Array): void {
		const expected = this.#lengths.shift() ?? 0;
		if (piece.length !== expected)
			throw new AlthingError(
				"circuits.truncated",
				`A piece of a garbled circuit has ${piece.length} bytes instead of ${expected}.`,
			);
		this.table(expected).set(piece);
		this.#run.next();
	}

	/** Returns the label of each lane of an output. Call it after all pieces have been evaluated. */
	outputLabels(row: Row): Uint8Array {
		return this.rowOf(row).slice();
	}
}

/** Derives a free-XOR offset from 16 random bytes. Its color bit is set, for point-and-permute. */
export function differenceFrom(random: Uint8Array): Uint8Array {
	const difference = random.slice();
	(difference[0] as number) |= 1;
	return difference;
}
