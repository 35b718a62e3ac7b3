/** Records the mechanisms of one run, and in a replay returns the outputs of an earlier one. */
import { hash } from "node:crypto";
import type { Mechanism, NumberArray, Recorder, SampledRecords } from "#src/privacy/mechanisms/recording.ts";
import { rehearsalContext } from "../process/nodeContext.ts";

export interface Call {
	readonly mechanism: Mechanism;
	readonly input: Float64Array;
	readonly output: unknown;
}

export interface Replay {
	readonly of: Tape;
	/**
	 * Replays other noise shares with the same sum. Only the sum of the shares is differentially private, so nothing that
	 * leaves may depend on how it is split. Nodes 0 and 1 must be in every sum.
	 */
	readonly movesShares: boolean;
	readonly skipsRehearsals?: boolean;
}

export class Tape implements Recorder {
	/** By node, in order. */
	readonly calls = new Map<number, Call[]>();
	/** The number of rehearsals that ran, at all nodes. */
	rehearsals = 0;
	/** Describes the calls that had no fresh sample of their own, at the rate and from a partition that they are charged for. */
	readonly unmatched = new Set<string>();
	/** The samples that no call has used yet. */
	readonly #fresh: { readonly node: number; readonly partition: string; readonly rate: number }[] = [];
	readonly #testSets = new Set<string>();
	/** Records and persons that a sample was drawn from. */
	readonly #sampled = new Set<string>();
	readonly #samples = new Map<number, number>();
	readonly #nodeOf: () => number;
	readonly #recorded: Tape | undefined;
	readonly #movesShares: boolean;
	readonly #skipsRehearsals: boolean;
	#isDrawing = false;

	constructor(nodeOf: () => number, replay?: Replay) {
		this.#nodeOf = nodeOf;
		this.#recorded = replay?.of;
		this.#movesShares = replay?.movesShares ?? false;
		this.#skipsRehearsals = replay?.skipsRehearsals ?? false;
	}

	get isRehearsing(): boolean {
		return rehearsalContext.getStore() === true;
	}

	async rehearse(work: () => Promise<unknown>): Promise<void> {
		if (this.#skipsRehearsals) return;
		this.rehearsals++;
		await rehearsalContext.run(true, work);
	}

	mechanism<Output>(mechanism: Mechanism, given: ArrayLike<number>, draw: () => Output): Output {
		// A mechanism that is built from another one counts once.
		if (this.#isDrawing) return draw();
		const node = this.#nodeOf();
		const calls = this.calls.get(node) ?? [];
		this.calls.set(node, calls);
		this.#useSample(node, mechanism);
		const input = Float64Array.from(given);
		const earlier = this.#recorded?.calls.get(node)?.[calls.length];
		const isSame = earlier?.mechanism.name === mechanism.name && earlier.input.length === input.length;
		const output = isSame ? (copyOf(earlier.output) as Output) : this.#drawn(draw);
		if (isSame && this.#movesShares && mechanism.isShare && node < 2)
			moveShare(output as NumberArray, mechanism, node === 0 ? 1 : -1);
		calls.push({ mechanism, input, output: copyOf(output) });
		return output;
	}

	/** Equal records or persons have equal coins. One that the recorded run did not have is always sampled: the worst case. */
	sample(
		{ features, labels, rows }: SampledRecords,
		samplingProbability: number,
		personStarts: Uint32Array = Uint32Array.from({ length: rows + 1 }, (_, row) => row),
	): Int32Array {
		const node = this.#nodeOf();
		const draw = this.#samples.get(node) ?? 0;
		this.#samples.set(node, draw + 1);
		this.noteSample(
			samplingProbability,
			this.#testSets.has(this.#nameOf({ features, labels, rows })) ? "heldOut" : "train",
		);
		const width = features.length / rows;
		const copies = new Map<string, number>();
		return Int32Array.from({ length: personStarts.length - 1 }, (_, unit) => unit).filter((unit) => {
			const [first, end] = [personStarts[unit]!, personStarts[unit + 1]!];
			const content = `${hash("md5", features.slice(first * width, end * width))}/${labels.subarray(first, end)}`;
			const copy = copies.get(content) ?? 0;
			copies.set(content, copy + 1);
			const name = `${content}/${copy}`;
			const coin = hash("md5", `${node}/${name}/${draw}`, "buffer").readUInt32LE();
			return this.isAdded(name) || coin < samplingProbability * 2 ** 32;
		});
	}

	/** Notes that the node samples from this record or person. @returns whether the recorded run did not */
	isAdded(name: string): boolean {
		const unit = `${this.#nodeOf()}/${name}`;
		this.#sampled.add(unit);
		return this.#recorded !== undefined && !this.#recorded.#sampled.has(unit);
	}

	/** Lets the tape tell a sample of the node's test set from one of its training set. */
	noteSplit({ train, heldOut }: Record<"train" | "heldOut", SampledRecords>): void {
		if (heldOut.rows > 0 && this.#nameOf(train) !== this.#nameOf(heldOut))
			this.#testSets.add(this.#nameOf(heldOut));
	}

	noteSample(rate: number, partition: string): void {
		this.#fresh.push({ node: this.#nodeOf(), partition, rate });
	}

	#nameOf({ features, labels }: SampledRecords): string {
		return `${this.#nodeOf()}/${hash("md5", features.slice())}/${hash("md5", labels.slice())}`;
	}

	#useSample(node: number, { name, sample }: Mechanism): void {
		if (sample === undefined) return;
		const { reads, samplingRate } = sample;
		const at = this.#fresh.findIndex(
			(one) => one.node === node && one.rate === samplingRate && reads.includes(one.partition),
		);
		if (at >= 0) this.#fresh.splice(at, 1);
		else
			this.unmatched.add(`"${name}" at node ${node} has no fresh sample of ${reads} at rate ${samplingRate}`);
	}

	#drawn<Output>(draw: () => Output): Output {
		this.#isDrawing = true;
		try {
			return draw();
		} finally {
			this.#isDrawing = false;
		}
	}
}

function copyOf(output: unknown): unknown {
	// A clone of a view would carry its whole buffer.
	return ArrayBuffer.isView(output) ? (output as NumberArray).slice() : structuredClone(output);
}

/** Adds `sign` times a fixed pattern of the size of the noise. */
function moveShare(share: NumberArray, { parameter, modulusBits }: Mechanism, sign: number): void {
	for (let i = 0; i < share.length; i++) {
		const moved = share[i]! + sign * Math.round(2 * parameter * Math.cos(i));
		share[i] = modulusBits === undefined ? moved : (moved + 2 ** 32) % 2 ** modulusBits;
	}
}
