/**
 * One party's side of PSI by oblivious transfer (Kolesnikov, Kumaresan, Rosulek and Trieu 2016). The receiver
 * computes the intersection, and sends it to the sender if the sender is also a recipient.
 */
import { AlthingError } from "#crypto/error.ts";
import { binCount } from "#crypto/psi/transfer/bins.ts";
import { COLUMNS } from "#crypto/psi/transfer/obliviousFunction.ts";
import type { TransferList } from "#src/techniques/psi/transfer/lists.ts";
import type { CommonResult, HashTask, PairCollector } from "../contract.ts";
import type { MessageOf } from "../messages.ts";
import { PairSession } from "../pairSession.ts";
import { chunksOf, IncomingList } from "./incomingList.ts";

/** The tasks of the host, which holds the records and the exchange's lists. */
export type TransferTask =
	| HashTask
	/** Starts an exchange once this party's keys are hashed, and discards earlier exchanges. */
	| { readonly kind: "open"; readonly exchange: Uint8Array; readonly role: Role; readonly keys: number }
	/** Produces a chunk of one of this party's lists, identical each time. */
	| { readonly kind: "give"; readonly list: TransferList; readonly chunk: number }
	/** Consumes a chunk of one of the other party's lists. */
	| {
			readonly kind: "take";
			readonly list: TransferList;
			readonly chunk: number;
			readonly content: Uint8Array;
	  }
	/** Computes the intersection from the sender's tags. */
	| { readonly kind: "match" }
	/** Stores the intersection. */
	| { readonly kind: "list" };

export type TransferResult =
	| CommonResult
	| { readonly kind: "opened" }
	| { readonly kind: "given"; readonly content: Uint8Array }
	/** @property keys the receiver's key count, sent with its offer */
	| { readonly kind: "taken"; readonly keys?: number | undefined }
	| { readonly kind: "matched"; readonly common: number };

type Role = "receiver" | "sender";
type Collector = PairCollector<TransferTask>;

/** The number of premature requests to remember. An honest party never makes more. */
const MAX_ASKED_EARLY = 16;

export class TransferIntersection extends PairSession<TransferTask, TransferResult> {
	/** The other party's lists that have been requested so far. */
	readonly #incoming = new Map<TransferList, IncomingList>();
	/** This party's lists that are ready to send, with their chunk counts. */
	readonly #ready = new Map<TransferList, number>();
	readonly #askedEarly = new Set<string>();
	/** The receiver's key count, which determines the number of bins. */
	#receiversKeys: number | undefined;

	protected begin(out: Collector): void {
		this.forget();
		if (this.keys !== undefined) this.#open(out, this.keys);
	}

	protected forget(): void {
		this.#incoming.clear();
		this.#ready.clear();
		this.#askedEarly.clear();
		this.#receiversKeys = undefined;
	}

	protected isOnTheirs({ kind }: TransferTask): boolean {
		return kind === "take";
	}

	protected take(out: Collector, message: MessageOf<"want" | "part">): void {
		const { list, chunk } = message;
		if (list === "commitment" || list === "blinded" || list === "returned") return;
		if (message.kind === "want") this.#onWant(out, list, chunk);
		else this.#onPart(out, list, message);
	}

	protected finished(out: Collector, step: string, result: TransferResult): void {
		const [list, chunk] = step.split("/") as [TransferList, string];
		switch (result.kind) {
			case "hashed":
				this.#open(out, result.keys);
				break;
			case "given": {
				const chunks = this.#ready.get(list) as number;
				this.send(out, { list, chunk: Number(chunk), chunks, content: result.content });
				break;
			}
			case "taken": {
				const incoming = this.#incoming.get(list) as IncomingList;
				if (result.keys !== undefined) this.#receiversKeys = result.keys;
				if ((this.#receiversKeys ?? 1) > this.options.maximumKeys) this.#refuse(out, "too_many");
				else if (incoming.worked()) this.#onWhole(out, list);
				else this.want(out, list, incoming.next());
				break;
			}
			case "matched":
				if (this.otherNeeds) this.#offer(out, "claims", result.common);
				if (this.needs && !this.isOver) this.work(out, "list", { kind: "list" });
				break;
		}
	}

	protected askAgain(out: Collector): void {
		for (const [list, incoming] of this.#incoming) this.want(out, list, incoming.awaited);
	}

	/** Takes the next step after one of the other party's lists is complete. */
	#onWhole(out: Collector, list: TransferList): void {
		const { maximumKeys } = this.options;
		const keys = this.keys as number;
		switch (list) {
			case "offer":
				this.#offer(out, "answer", COLUMNS);
				this.#ask(out, "bins", new IncomingList("bins", binCount(this.#receiversKeys as number)));
				break;
			case "answer":
				this.#offer(out, "bins", binCount(keys));
				this.#ask(out, "tags", new IncomingList("tags", 1, maximumKeys));
				break;
			case "bins":
				this.#offer(out, "tags", keys);
				if (this.needs && !this.isOver) this.#ask(out, "claims", new IncomingList("claims", 0, keys));
				break;
			case "tags":
				this.work(out, "match", { kind: "match" });
				break;
			case "claims":
				this.work(out, "list", { kind: "list" });
				break;
		}
	}

	#open(out: Collector, keys: number): void {
		const role = this.#role;
		this.work(out, "open", { kind: "open", exchange: this.exchangeId, role, keys });
		if (role === "sender") this.#ask(out, "offer", new IncomingList("offer", 1));
		else {
			this.#offer(out, "offer", 1);
			this.#ask(out, "answer", new IncomingList("answer", COLUMNS));
		}
	}

	#ask(out: Collector, list: TransferList, incoming: IncomingList): void {
		this.#incoming.set(list, incoming);
		this.want(out, list, incoming.next());
	}

	/**
	 * Makes one of this party's lists available. Parts of it may already have been requested, and refusing that
	 * answer ends the job.
	 */
	#offer(out: Collector, list: TransferList, units: number): void {
		this.#ready.set(list, chunksOf(list, units));
		for (const asked of this.#askedEarly) {
			const [name, chunk] = asked.split("/");
			if (name === list && this.#askedEarly.delete(asked)) this.#onWant(out, list, Number(chunk));
		}
	}

	#onWant(out: Collector, list: TransferList, chunk: number): void {
		const chunks = this.#ready.get(list);
		if (chunks === undefined) {
			if (this.#askedEarly.size < MAX_ASKED_EARLY) this.#askedEarly.add(`${list}/${chunk}`);
		} else if (chunk < chunks && (!REVEALS_MATCHES.has(list) || this.answer(out)))
			this.work(out, `${list}/${chunk}`, { kind: "give", list, chunk });
	}

	#onPart(out: Collector, list: TransferList, { chunk, chunks, content }: MessageOf<"part">): void {
		const incoming = this.#incoming.get(list);
		if (incoming === undefined) return;
		const problem = incoming.take(chunk, chunks, content.length);
		if (problem === undefined) this.work(out, `${list}/${chunk}`, { kind: "take", list, chunk, content });
		else if (problem !== "known") this.#refuse(out, problem);
	}

	#refuse(out: Collector, problem: "malformed" | "too_many"): void {
		const reason =
			problem === "too_many"
				? `${this.peer} sent more keys than the job's data.maximumRecords or data.maximumKeysQueried allows`
				: `${this.peer} sent a malformed chunk of its list`;
		this.giveUp(out, new AlthingError(`psi.${problem}`, reason), true);
	}

	/** The first recipient is the receiver. */
	get #role(): Role {
		const { parties, recipients, self } = this.options;
		return parties.find((peer) => recipients.includes(peer)) === self ? "receiver" : "sender";
	}
}

/** The lists that reveal matches to the party that receives them. */
const REVEALS_MATCHES: ReadonlySet<TransferList> = new Set(["tags", "claims"]);
