/**
 * The coordinator's side of input validation: collects statements, compares them with the masked inputs and
 * resolves disputes.
 */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import { revealsProjections } from "../configuration/validationRules.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import { isEdgeSeed } from "../unmasking/secrets.ts";
import {
	type InputMeta,
	MAX_DISPUTES,
	type MessageOf,
	type ValidationHeader,
	type ValidationStatement,
	type ValidationTranscript,
} from "../wire/messages.ts";
import { canonical, signStatement } from "../wire/statements.ts";
import { type Evaluation, evaluate } from "./evaluation.ts";
import { projectionsOf } from "./reputation.ts";
import { signsTask, verificationTask } from "./tasks.ts";
import { type Basis, basisOf, commitmentOf, statementFlaw, type ValidationScope } from "./transcript.ts";

export class ValidationCoordinator {
	readonly #scope: ValidationScope;
	readonly #metas: readonly InputMeta[];
	/** Undefined if the coordinator has only the sum of the inputs. */
	readonly #inputs: ReadonlyMap<PeerId, Uint8Array> | undefined;
	readonly #commitment: Uint8Array;
	readonly #basis: Basis;
	readonly #statements = new Map<PeerId, ValidationStatement>();
	readonly #edges = new Map<string, ValidationTranscript["edges"][number]>();
	readonly #answered = new Set<PeerId>();
	readonly #checked: PeerId[] = [];
	/** Statements whose proofs a worker is checking. */
	#unchecked: readonly ValidationStatement[] = [];
	/** The members whose statement does not match their input, or that did not resend it. */
	readonly #liars = new Set<PeerId>();
	#evaluation: Evaluation | undefined;
	readonly #request: MessageOf<"screen">;

	constructor(
		context: Context,
		scope: ValidationScope,
		metas: readonly InputMeta[],
		inputs: ReadonlyMap<PeerId, Uint8Array> | undefined,
	) {
		this.#scope = scope;
		this.#metas = metas;
		this.#inputs = inputs;
		const screened = { metas: [...metas], nonce: context.config.random(32) };
		this.#commitment = commitmentOf(scope.sharing, screened);
		const header = signStatement<ValidationHeader>(context.config.self, {
			kind: "screen",
			sid: scope.sharing.roster.sid,
			commitment: this.#commitment,
		});
		this.#basis = basisOf(this.#commitment);
		this.#request = { kind: "screen", header, ...screened };
	}

	/** Returns the members whose statement is missing. */
	silent(): PeerId[] {
		return this.#metas.map(({ author }) => author).filter((author) => !this.#statements.has(author));
	}

	/** The hash of the inputs under validation. */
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
				? statementFlaw(this.#scope, this.#basis.hash, statement)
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
	 * Returns the task that projects the inputs, or their sum, for comparison with the statements.
	 * @param sum the sum of all inputs, if they were not kept
	 * @returns undefined if comparing the sum would need a missing statement
	 */
	task(sum: ByteParts | undefined): AggregationTask | undefined {
		this.#checked.splice(0, Number.POSITIVE_INFINITY, ...this.#statements.keys());
		const inputs = this.#inputs;
		if (inputs !== undefined)
			return this.#projecting(this.#checked.map((peer) => inputs.get(peer) as Uint8Array));
		return sum === undefined || this.#checked.length < this.#metas.length
			? undefined
			: this.#projecting([sum]);
	}

	/** Returns the task that projects one resent input. */
	taskFor(input: Uint8Array): AggregationTask {
		return this.#projecting([input]);
	}

	/** In a narrow ring, nothing can be compared before the sum is unmasked. */
	#projecting(vectors: readonly ByteParts[]): AggregationTask {
		return signsTask(this.#scope, this.#basis, this.#scope.rules.isNarrow ? [] : vectors, []);
	}

	/** Returns the task that verifies the unchecked proofs, if any. */
	proofTask(): AggregationTask | undefined {
		const { rules, norms } = this.#scope;
		const unchecked = revealsProjections(rules) ? [] : norms.unchecked([...this.#statements.values()]);
		this.#unchecked = unchecked;
		return unchecked.length === 0 ? undefined : verificationTask(this.#scope, unchecked);
	}

	proofsChecked(result: AggregationTaskResult): void {
		this.#scope.norms.take(this.#unchecked, result);
	}

	/**
	 * Excludes members whose statement does not match their input, then evaluates the transcript.
	 * @param result undefined if there was nothing to compare
	 * @returns whether the statements are confirmed, individually or in total. False statements that cancel out
	 *   are equivalent to colluders moving value between their inputs.
	 */
	compared(result: Extract<AggregationTaskResult, { kind: "signs" }> | undefined, out: Outbox): boolean {
		if (this.#inputs === undefined) {
			this.#evaluate();
			if (this.#scope.rules.isNarrow) return result !== undefined;
			const [sum] = result?.vectors ?? [];
			return sum !== undefined && equalBytes(sum, this.#statedSum());
		}
		for (const [i, peer] of this.#checked.entries()) this.#compare(peer, result?.vectors[i], out);
		this.#evaluate();
		return true;
	}

	/** Returns whether a resent input's projections match its author's statement. */
	confirmed(
		peer: PeerId,
		{ vectors }: Extract<AggregationTaskResult, { kind: "signs" }>,
		out: Outbox,
	): boolean {
		return this.#compare(peer, vectors[0], out);
	}

	#compare(peer: PeerId, projections: Uint8Array | undefined, out: Outbox): boolean {
		const { input } = this.#statements.get(peer) as ValidationStatement;
		if (this.#scope.rules.isNarrow || (projections !== undefined && equalBytes(input, projections)))
			return true;
		this.#liars.add(peer);
		out.fault(peer, "wrong_statement", `${peer} stated projections that do not match its masked input.`);
		return false;
	}

	/** Returns the sum of the stated projections of all masked inputs. */
	#statedSum(): Uint8Array {
		const { rules, modulusBits } = this.#scope;
		const total = new Uint32Array(projectionsOf(rules));
		for (const { input } of this.#statements.values())
			for (const [k, value] of unpackRing(input, modulusBits, total.length).entries()) total[k]! += value;
		return packRing(total, modulusBits);
	}

	/** Excludes members that did not resend their input. */
	leaveOut(silent: readonly PeerId[]): void {
		for (const peer of silent) this.#liars.add(peer);
		this.#evaluate();
	}

	#evaluate(): void {
		this.#evaluation = evaluate(this.#scope, this.screening());
	}

	/** Members whose answer could settle a dispute, with the statements that contradict theirs. */
	disputants(): ReadonlyMap<PeerId, MessageOf<"disputed">> {
		const disputes = this.#evaluation?.disputes ?? [];
		const ends = [...new Set(disputes.flat())].filter((peer) => !this.#answered.has(peer));
		return new Map(
			ends.map((peer) => [
				peer,
				{ kind: "disputed", statements: contradicting(disputes, peer, this.#statements) },
			]),
		);
	}

	/** Records the seeds of disputed edges, ignoring those that do not match their tags. */
	addSeeds({ sid, edges }: MessageOf<"edgeSeeds">, from: PeerId): void {
		const { sharing } = this.#scope;
		if (!equalBytes(sid, sharing.roster.sid) || !this.disputants().has(from)) return;
		this.#answered.add(from);
		for (const { peer, seed } of edges) {
			const [low, high] = from < peer ? [from, peer] : [peer, from];
			const disputed = this.#evaluation?.disputes.some(([a, b]) => a === low && b === high);
			if (disputed === true && this.#edges.size < MAX_DISPUTES && isEdgeSeed(sharing, low, high, seed))
				this.#edges.set(`${low} ${high}`, { low, high, seed });
		}
		this.#evaluate();
	}

	/** Returns the transcript for the voters. */
	screening(): ValidationTranscript {
		return {
			metas: [...this.#metas],
			nonce: this.#request.nonce,
			statements: sorted(this.#statements),
			leftOut: [...this.#liars].sort(),
			edges: [...this.#edges.values()],
		};
	}

	/** Returns the inputs that passed validation and will be summed. */
	passed(): InputMeta[] {
		const passed = this.#evaluation?.passed ?? [];
		return this.#metas.filter(({ author }) => passed.includes(author));
	}
}

function sorted<T extends { readonly author: PeerId }>(statements: ReadonlyMap<PeerId, T>): T[] {
	return [...statements.values()].sort((a, b) => (a.author < b.author ? -1 : 1));
}

/** Returns the mates' statements that contradict a member's own, so that the member can answer them. */
function contradicting(
	disputes: Evaluation["disputes"],
	member: PeerId,
	statements: ReadonlyMap<PeerId, ValidationStatement>,
): ValidationStatement[] {
	return disputes.flatMap((ends) => {
		if (!ends.includes(member)) return [];
		const mate = ends.find((end) => end !== member) as PeerId;
		return [statements.get(mate) as ValidationStatement];
	});
}
