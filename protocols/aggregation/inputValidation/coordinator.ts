/** The coordinator's part in a screening: collects statements, checks them against the inputs it holds, settles disputes. */
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { packRing, unpackRing } from "../../../crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import { isEdgeSeed } from "../unmasking/secrets.ts";
import {
	type InputMeta,
	MAX_DISPUTES,
	type MessageOf,
	type ScreenHeader,
	type Screening,
	type ScreenStatement,
} from "../wire/messages.ts";
import { canonical, signStatement } from "../wire/statements.ts";
import {
	type Basis,
	type Bench,
	basisOf,
	commitmentOf,
	judge,
	signsTask,
	statementFlaw,
	type Verdict,
	verificationTask,
} from "./evaluation.ts";
import { tellsProjections } from "./outcome.ts";
import { contradicting } from "./participant.ts";
import { projectionsOf } from "./reputation.ts";

export class Examination {
	readonly #bench: Bench;
	readonly #metas: readonly InputMeta[];
	/** Absent where there were too many to keep: the sum of all is what there is. */
	readonly #inputs: ReadonlyMap<PeerId, Uint8Array> | undefined;
	readonly #commitment: Uint8Array;
	readonly #basis: Basis;
	readonly #statements = new Map<PeerId, ScreenStatement>();
	readonly #edges = new Map<string, Screening["edges"][number]>();
	readonly #answered = new Set<PeerId>();
	readonly #checked: PeerId[] = [];
	/** Statements whose proofs a worker checks. */
	#unchecked: readonly ScreenStatement[] = [];
	/** Their statement is not about the input that the coordinator got, as far as it can tell. */
	readonly #liars = new Set<PeerId>();
	#verdict: Verdict | undefined;
	readonly #request: MessageOf<"screen">;

	constructor(
		context: Context,
		bench: Bench,
		metas: readonly InputMeta[],
		inputs: ReadonlyMap<PeerId, Uint8Array> | undefined,
	) {
		this.#bench = bench;
		this.#metas = metas;
		this.#inputs = inputs;
		const screened = { metas: [...metas], nonce: context.config.random(32) };
		this.#commitment = commitmentOf(bench.sharing, screened);
		const header = signStatement<ScreenHeader>(context.config.self, {
			kind: "screen",
			sid: bench.sharing.roster.sid,
			commitment: this.#commitment,
		});
		this.#basis = basisOf(this.#commitment);
		this.#request = { kind: "screen", header, ...screened };
	}

	/** Those whose statement is missing. */
	silent(): PeerId[] {
		return this.#metas.map(({ author }) => author).filter((author) => !this.#statements.has(author));
	}

	/** Names the inputs that are screened. */
	get commitment(): Uint8Array {
		return this.#commitment;
	}

	/** The signed request for statements. */
	get request(): MessageOf<"screen"> {
		return this.#request;
	}

	add({ statement }: MessageOf<"statement">, from: PeerId, out: Outbox): void {
		if (!this.#metas.some(({ author }) => author === from)) return;
		const flaw =
			statement.author === from
				? statementFlaw(this.#bench, this.#basis.hash, statement)
				: "it was signed by another";
		const known = this.#statements.get(from);
		if (flaw !== undefined) out.fault(from, "bad_statement", `The statement of ${from} is refused: ${flaw}.`);
		else if (known === undefined) this.#statements.set(from, statement);
		else if (!equalBytes(canonical(known), canonical(statement)))
			out.fault(from, "equivocation", `${from} signed two different statements about one set of inputs.`, [
				canonical(known),
				canonical(statement),
			]);
	}

	/**
	 * The work that compares statements with the inputs themselves, or with their sum.
	 * @param sum of all inputs, where they are not kept
	 * @returns undefined where a statement is missing that the sum cannot be compared without
	 */
	task(sum: Uint8Array | undefined): AggregationTask | undefined {
		this.#checked.splice(0, Number.POSITIVE_INFINITY, ...this.#statements.keys());
		const inputs = this.#inputs;
		if (inputs !== undefined)
			return this.#projecting(this.#checked.map((peer) => inputs.get(peer) as Uint8Array));
		return sum === undefined || this.#checked.length < this.#metas.length
			? undefined
			: this.#projecting([sum]);
	}

	/** The work that compares a statement with its author's input. */
	taskFor(input: Uint8Array): AggregationTask {
		return this.#projecting([input]);
	}

	#projecting(vectors: readonly Uint8Array[]): AggregationTask {
		return signsTask(this.#bench, this.#basis, vectors, []);
	}

	/** The work that checks the statements' proofs; undefined where there are none. */
	proofTask(): AggregationTask | undefined {
		const { rules, norms } = this.#bench;
		const unchecked = tellsProjections(rules) ? [] : norms.unchecked([...this.#statements.values()]);
		this.#unchecked = unchecked;
		return unchecked.length === 0 ? undefined : verificationTask(this.#bench, unchecked);
	}

	proofsChecked(result: AggregationTaskResult): void {
		this.#bench.norms.take(this.#unchecked, result);
	}

	/**
	 * Leaves out who stated something else than its input; then settles what the statements, whose proofs are checked, say
	 * of each other.
	 * @param result undefined where there was nothing to compare
	 * @returns true when every statement is as good as compared with its input: what colluders say wrongly of theirs adds
	 *   up, as if they had moved it from one input to the other
	 */
	compared(result: Extract<AggregationTaskResult, { kind: "signs" }> | undefined, out: Outbox): boolean {
		if (this.#inputs === undefined) {
			this.#judge();
			const [sum] = result?.vectors ?? [];
			return sum !== undefined && equalBytes(sum, this.#statedSum());
		}
		for (const [i, peer] of this.#checked.entries()) this.#compare(peer, result?.vectors[i], out);
		this.#judge();
		return true;
	}

	/** An input was sent again, and projected. @returns whether its author's statement is about it */
	confirmed(
		peer: PeerId,
		{ vectors }: Extract<AggregationTaskResult, { kind: "signs" }>,
		out: Outbox,
	): boolean {
		return this.#compare(peer, vectors[0], out);
	}

	#compare(peer: PeerId, projections: Uint8Array | undefined, out: Outbox): boolean {
		const { input } = this.#statements.get(peer) as ScreenStatement;
		if (projections !== undefined && equalBytes(input, projections)) return true;
		this.#liars.add(peer);
		out.fault(peer, "wrong_statement", `${peer} stated projections that are not its masked input's.`);
		return false;
	}

	/** What the statements say that all masked inputs together have for projections. */
	#statedSum(): Uint8Array {
		const { rules, modulusBits } = this.#bench;
		const total = new Uint32Array(projectionsOf(rules));
		for (const { input } of this.#statements.values())
			for (const [k, value] of unpackRing(input, modulusBits, total.length).entries()) total[k]! += value;
		return packRing(total, modulusBits);
	}

	/** These did not send their input again: nobody can say what it was. */
	leaveOut(silent: readonly PeerId[]): void {
		for (const peer of silent) this.#liars.add(peer);
		this.#judge();
	}

	#judge(): void {
		this.#verdict = judge(this.#bench, this.screening());
	}

	/** Members whose answer could settle a dispute, with the statements that contradict theirs. */
	disputants(): ReadonlyMap<PeerId, MessageOf<"disputed">> {
		const disputes = this.#verdict?.disputes ?? [];
		const ends = [...new Set(disputes.flat())].filter((peer) => !this.#answered.has(peer));
		return new Map(
			ends.map((peer) => [
				peer,
				{ kind: "disputed", statements: contradicting(disputes, peer, this.#statements) },
			]),
		);
	}

	/** Takes the seeds of disputed edges; wrong ones are ignored, since the tags tell them. */
	addSeeds({ sid, edges }: MessageOf<"edgeSeeds">, from: PeerId): void {
		const { sharing } = this.#bench;
		if (!equalBytes(sid, sharing.roster.sid) || !this.disputants().has(from)) return;
		this.#answered.add(from);
		for (const { peer, seed } of edges) {
			const [low, high] = from < peer ? [from, peer] : [peer, from];
			const disputed = this.#verdict?.disputes.some(([a, b]) => a === low && b === high);
			if (disputed === true && this.#edges.size < MAX_DISPUTES && isEdgeSeed(sharing, low, high, seed))
				this.#edges.set(`${low} ${high}`, { low, high, seed });
		}
		this.#judge();
	}

	/** What goes to the voters. */
	screening(): Screening {
		return {
			metas: [...this.#metas],
			nonce: this.#request.nonce,
			statements: sorted(this.#statements),
			leftOut: [...this.#liars].sort(),
			edges: [...this.#edges.values()],
		};
	}

	/** Inputs that are to be summed. */
	passed(): InputMeta[] {
		const passed = this.#verdict?.passed ?? [];
		return this.#metas.filter(({ author }) => passed.includes(author));
	}
}

function sorted<T extends { readonly author: PeerId }>(statements: ReadonlyMap<PeerId, T>): T[] {
	return [...statements.values()].sort((a, b) => (a.author < b.author ? -1 : 1));
}
