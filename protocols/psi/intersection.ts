/**
 * One party's side of Diffie-Hellman PSI (Meadows 1986; Huberman, Franklin and Hogg 1999). Each party blinds
 * its own keys and then the other's, and the doubly blinded keys are compared.
 */
import { AlthingError } from "../../crypto/error.ts";
import { TAG_BYTES } from "../../crypto/psi/commonTags.ts";
import { POINT_BYTES } from "../../crypto/psi/x25519Points.ts";
import type { InterruptedExchange, PairCollector, PsiTask, PsiTaskResult } from "./contract.ts";
import { chunksOf, Exchange, WINDOW } from "./exchange.ts";
import type { MessageOf } from "./messages.ts";
import { PairSession } from "./pairSession.ts";

export class SetIntersection extends PairSession {
	#exchange: Exchange | undefined;
	/**
	 * This party's chunks that were requested before they could be sent, and whether the commitment was
	 * requested too.
	 */
	readonly #early = new Set<number>();
	#isCommitmentWanted = false;

	protected begin(out: PairCollector, interrupted?: InterruptedExchange): void {
		const { random, maximumKeys, countsOnly } = this.options;
		this.#early.clear();
		this.#isCommitmentWanted = false;
		this.#exchange = new Exchange(interrupted ?? { blind: random(32), others: [], own: [] }, maximumKeys);
		// The count was revealed for exactly these keys, so no more are accepted.
		if (interrupted !== undefined && countsOnly && this.isAnswered) this.#exchange.close();
		if (interrupted === undefined) {
			const secrets = { id: this.exchangeId, nonce: this.nonce, blind: this.#exchange.blind };
			this.work(out, "open", { kind: "open", secrets });
		}
		if (this.keys !== undefined) this.#commit(out);
		this.#ask(out);
		if (interrupted !== undefined) this.#goOn(out);
	}

	protected forget(): void {
		this.#exchange = undefined;
	}

	protected isOnTheirs({ kind }: PsiTask): boolean {
		return kind === "blindAgain" || kind === "keep";
	}

	protected take(out: PairCollector, message: MessageOf<"want" | "part">): void {
		if (message.kind === "want") this.#onWant(out, message);
		else if (message.list === "commitment") this.#onCommitment(out, message);
		else if (message.list === "blinded") this.#onBlinded(out, message);
		else this.#onReturned(out, message);
	}

	protected finished(out: PairCollector, step: string, result: PsiTaskResult): void {
		const exchange = this.#exchange as Exchange;
		const chunk = Number(step.split("/")[1]);
		switch (result.kind) {
			case "hashed":
				this.#commit(out);
				if (this.#isBound) this.#ask(out);
				break;
			case "committed":
				exchange.committed = result;
				if (this.#isCommitmentWanted) this.#sendCommitment(out);
				break;
			case "trusted":
				exchange.trust(result.theirs, result.others);
				this.#ask(out);
				break;
			case "blinded": {
				const { points: content, proof } = result;
				this.send(out, { list: "blinded", chunk, chunks: chunksOf(this.keys as number), content, proof });
				break;
			}
			case "tags":
				exchange.blindedAgain(chunk);
				if (!this.options.countsOnly) this.#return(out, chunk, result);
				if (!this.isOver) this.#ask(out);
				break;
			case "sorted":
				exchange.isSorted = true;
				// The remaining chunks are requested as these arrive.
				for (let first = 0; first < Math.min(WINDOW, exchange.chunks); first++) this.#fetch(out, first);
				break;
			case "fetched":
				this.#return(out, chunk, result);
				break;
			case "kept":
				exchange.kept(chunk);
				break;
		}
		this.#goOn(out);
	}

	protected askAgain(out: PairCollector): void {
		const exchange = this.#exchange as Exchange;
		if (this.#isBound) this.want(out, "blinded", exchange.awaited);
		else this.#ask(out);
		if (this.needs && this.keys !== undefined) this.want(out, "returned", exchange.missing(this.keys));
	}

	#onWant(out: PairCollector, { list, chunk }: MessageOf<"want">): void {
		if (list === "returned") this.#fetch(out, chunk);
		else if (list === "commitment") {
			this.#isCommitmentWanted = true;
			this.#sendCommitment(out);
		} else if (list === "blinded" && this.#early.size < 2 * WINDOW) {
			this.#early.add(chunk);
			this.#goOn(out);
		}
	}

	#onCommitment(out: PairCollector, { content, chunks }: MessageOf<"part">): void {
		const exchange = this.#exchange as Exchange;
		if (!this.options.commits || exchange.theirs !== undefined) return;
		if (exchange.isTooLong(chunks)) this.#refuse(out, "too_many");
		else if (content.length !== POINT_BYTES + ROOT_BYTES) this.#refuse(out, "malformed");
		else {
			const theirs = { key: content.slice(0, POINT_BYTES), root: content.slice(POINT_BYTES), chunks };
			this.work(out, "trust", { kind: "trust", theirs });
		}
	}

	#onBlinded(out: PairCollector, message: MessageOf<"part">): void {
		const exchange = this.#exchange as Exchange;
		const problem = exchange.take(message);
		if (problem === "too_many" || problem === "malformed") {
			this.#refuse(out, problem);
			return;
		}
		const { chunk, content: points, proof } = message;
		const { blind, theirs, length } = exchange;
		if (problem === undefined)
			this.work(out, `again/${chunk}`, { kind: "blindAgain", chunk, points, blind, length, proof, theirs });
		this.#ask(out);
		this.#goOn(out);
	}

	#onReturned(out: PairCollector, message: MessageOf<"part">): void {
		if (!this.needs || this.keys === undefined || !this.#hasBothCommitments) return;
		const exchange = this.#exchange as Exchange;
		const { chunk, content: tags, proof } = message;
		if (!exchange.isOwn(message, this.keys, this.options.commits ? POINT_BYTES : TAG_BYTES)) {
			const reason = `${this.peer} returned keys that do not match the ones it was sent`;
			this.giveUp(out, new AlthingError("psi.malformed", reason), true);
			return;
		}
		// Only the first answer counts.
		if (!exchange.hasOwn(chunk))
			this.work(out, `keep/${chunk}`, { kind: "keep", chunk, tags, proof, theirs: exchange.theirs });
		const [next] = this.options.countsOnly ? exchange.missing(this.keys, chunk + WINDOW) : [];
		if (next !== undefined) this.want(out, "returned", [next]);
	}

	#refuse(out: PairCollector, problem: "too_many" | "malformed"): void {
		const reason =
			problem === "too_many"
				? `${this.peer} sent more keys than the job's data.maximumRecords or data.maximumKeysQueried allows`
				: `${this.peer} sent a malformed chunk of its key list`;
		this.giveUp(out, new AlthingError(`psi.${problem}`, reason), true);
	}

	/** Requests the other party's keys, after its commitment if the protocol has one. */
	#ask(out: PairCollector): void {
		if (!this.#isBound) this.want(out, "commitment", [0]);
		// An exchange can be resumed only once this party's keys are on disk, so nothing is answered before then.
		else if (this.keys !== undefined) this.want(out, "blinded", (this.#exchange as Exchange).next());
	}

	/** Whether the other party has committed to its list, or need not. */
	get #isBound(): boolean {
		return !this.options.commits || this.#exchange?.theirs !== undefined;
	}

	/**
	 * Proving and verifying also require this party's committed list, which is slow to rebuild after a crash.
	 */
	get #hasBothCommitments(): boolean {
		return this.#isBound && (!this.options.commits || this.#exchange?.committed !== undefined);
	}

	#commit(out: PairCollector): void {
		const { blind } = this.#exchange as Exchange;
		if (this.options.commits) this.work(out, "commit", { kind: "commit", blind });
	}

	#sendCommitment(out: PairCollector): void {
		const { committed } = this.#exchange as Exchange;
		if (committed === undefined) return;
		const content = new Uint8Array([...committed.key, ...committed.root]);
		this.send(out, { list: "commitment", chunk: 0, chunks: chunksOf(this.keys as number), content });
	}

	/** Sends the requested chunks of local keys, once the other party is bound to its list. */
	#showWhatWasAskedFor(out: PairCollector): void {
		const { blind } = this.#exchange as Exchange;
		if (this.keys === undefined || !this.#hasBothCommitments) return;
		for (const chunk of this.#early)
			if (chunk < chunksOf(this.keys)) this.work(out, `own/${chunk}`, { kind: "blind", chunk, blind });
		this.#early.clear();
	}

	/** Reads tags to be returned from disk. */
	#fetch(out: PairCollector, chunk: number): void {
		const exchange = this.#exchange as Exchange;
		const isThere = this.options.countsOnly
			? exchange.isSorted && chunk < exchange.chunks
			: exchange.hasOthers(chunk);
		if (isThere && this.otherNeeds && this.#hasBothCommitments)
			this.work(out, `fetch/${chunk}`, { kind: "fetch", chunk });
	}

	/** Returns the other organization's keys to it, if it is to learn the result. */
	#return(
		out: PairCollector,
		chunk: number,
		{ tags: content, proof }: { readonly tags: Uint8Array; readonly proof?: Uint8Array | undefined },
	): void {
		const { chunks } = this.#exchange as Exchange;
		if (!this.otherNeeds || this.isOver) return;
		if (!this.answer(out, this.options.countsOnly ? chunks : undefined)) return;
		this.send(out, { list: "returned", chunk, chunks, content, proof });
	}

	/** Starts every step whose inputs have become available. */
	#goOn(out: PairCollector): void {
		const exchange = this.#exchange;
		if (exchange === undefined || this.isOver) return;
		this.#showWhatWasAskedFor(out);
		// The recipient of a count must not learn which of its keys match. The answer waits for the local keys,
		// because its write-ahead record names the charge for their noise.
		const mayAnswer = this.otherNeeds && this.keys !== undefined;
		if (this.options.countsOnly && mayAnswer && exchange.hasOthers() && !exchange.isSorted)
			this.work(out, "sort", { kind: "sort" });
		if (this.needs && this.keys !== undefined && exchange.isWhole(this.keys))
			this.work(out, "list", { kind: "list" });
	}
}

/** The size of a Merkle root. */
const ROOT_BYTES = 32;
