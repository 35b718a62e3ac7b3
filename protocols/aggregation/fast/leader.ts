/** The leader's part in a fast session: collects every member's dealing and statement, and makes the proposal. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hashOf } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Wait } from "../../wait.ts";
import { ValidationCoordinator, type ValidationScope } from "../inputValidation/index.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import type { InputMeta } from "../wire/messages.ts";
import { isAuthentic } from "../wire/statements.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import { dealingFlaw } from "./dealing.ts";
import type { MaskedSum } from "./maskedSum.ts";
import type { Dealing, FastMessageOf } from "./messages.ts";
import { type Proposed, signProposal } from "./proposal.ts";
import { withSharedRole } from "./validation.ts";

export const STATEMENTS_WORK = "statements";

type Input = FastMessageOf<"input">;

export class FastLeader {
	readonly #context: FastContext;
	readonly #scope: ValidationScope | undefined;
	readonly #inputs = new Map<PeerId, Input>();
	readonly #sum: MaskedSum;
	/** The masked inputs, if they are validated and not scattered. */
	readonly #vectors = new Map<PeerId, Uint8Array>();
	#validation: ValidationCoordinator | undefined;
	#isValidated: boolean;

	/** @param scope set if inputs are validated */
	constructor(context: FastContext, scope: ValidationScope | undefined, sum: MaskedSum) {
		this.#context = context;
		this.#sum = sum;
		this.#scope = scope;
		this.#isValidated = scope === undefined;
	}

	get wait(): Wait {
		if (this.#validation !== undefined) return { step: "screening", awaited: this.#validation.silent() };
		return { step: "input", awaited: this.#context.selected.filter((peer) => !this.#inputs.has(peer)) };
	}

	get inputCount(): number {
		return this.#inputs.size;
	}

	hasInputOf(member: PeerId): boolean {
		return this.#inputs.has(member);
	}

	/** Keeps a member's input. @returns false if it is invalid */
	addInput(from: PeerId, input: Input, packed: Uint8Array | undefined, out: FastOutbox): boolean {
		const flaw = dealingFlaw(this.#context, input.dealing, from) ?? this.#metaFlaw(from, input.meta, packed);
		if (flaw !== undefined) {
			// An honest member that starts from another model has another session.
			if (equalBytes(input.dealing.bundle.sid, this.#context.sid))
				out.fault(from, "bad_input", `The input of ${from} is refused: ${flaw}.`);
			return false;
		}
		this.#inputs.set(from, input);
		if (this.#scope !== undefined && !this.#context.isScattered)
			this.#vectors.set(from, packed as Uint8Array);
		this.screen(out);
		return true;
	}

	/**
	 * Asks for the statements, once what they are compared with is fixed: the inputs or, under reduce-scatter, their
	 * sum. An owner that knew the rows before it sent its slice could add any vector in their kernel.
	 */
	screen(out: FastOutbox): void {
		const { selected, isScattered } = this.#context;
		if (this.#scope === undefined || this.#validation !== undefined) return;
		if (this.#inputs.size < selected.length || (isScattered && this.#sum.hashes === undefined)) return;

		const metas = selected.map((peer) => this.#inputs.get(peer)?.meta as InputMeta);
		const inputs = isScattered ? undefined : this.#vectors;
		this.#validation = new ValidationCoordinator(this.#context, this.#scope, metas, inputs);
		const message = { kind: "screen", request: this.#validation.request, dealings: this.#dealings } as const;
		for (const member of selected) out.send(member, message);
	}

	/** In the order of U, once all have arrived. */
	get #dealings(): Dealing[] {
		return this.#context.selected.map((peer) => this.#inputs.get(peer)?.dealing as Dealing);
	}

	#metaFlaw(from: PeerId, meta: InputMeta | undefined, packed: Uint8Array | undefined): string | undefined {
		if (this.#scope === undefined) return meta && "it has a signed hash, but inputs are not validated";
		const { sid, isScattered } = this.#context;
		const isBound =
			meta?.author === from &&
			equalBytes(meta.sid, sid) &&
			equalBytes(meta.shareSetHash, sid) &&
			(isScattered || (packed !== undefined && equalBytes(meta.inputHash, hashOf(packed)))) &&
			isAuthentic(meta);
		return isBound ? undefined : "it does not match its signed hash";
	}

	/** Keeps a member's first statement, and compares all with their inputs once they have arrived. */
	addStatement(from: PeerId, message: FastMessageOf<"statement">, out: FastOutbox): void {
		const validation = this.#validation;
		if (validation === undefined || !validation.silent().includes(from)) return;
		withSharedRole(out, (inner) => validation.add(message, from, inner));
		if (validation.silent().length > 0) return;
		out.work(STATEMENTS_WORK, validation.proofTask() ?? this.#comparison(validation));
	}

	#comparison(validation: ValidationCoordinator): AggregationTask {
		return validation.task(this.#context.isScattered ? this.#sum.parts : undefined) as AggregationTask;
	}

	/** Handles the verified proofs, then the compared inputs. @returns false if an input did not pass */
	completed(result: AggregationTaskResult, out: FastOutbox): boolean {
		const validation = this.#validation as ValidationCoordinator;
		if (result.kind !== "signs") {
			validation.proofsChecked(result);
			out.work(STATEMENTS_WORK, this.#comparison(validation));
			return true;
		}
		const isConfirmed = withSharedRole(out, (inner) => validation.compared(result, inner));
		this.#isValidated = isConfirmed && validation.passed().length === this.#context.selected.length;
		return this.#isValidated;
	}

	/** Returns the signed proposal, once every input has passed and every slice is summed. */
	proposal(): Proposed | undefined {
		const { selected } = this.#context;
		const sliceHashes = this.#sum.hashes;
		if (this.#inputs.size < selected.length || !this.#isValidated || sliceHashes === undefined)
			return undefined;
		const dealings = this.#dealings;
		const transcript = this.#validation?.screening();
		return signProposal(this.#context, { dealings, sliceHashes, ...(transcript && { transcript }) });
	}
}
