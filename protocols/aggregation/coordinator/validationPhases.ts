/** The coordinator's input validation phases, between collecting the inputs and proposing their sum. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { isPacked } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import { ValidationCoordinator } from "../inputValidation/index.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Next, Phase, Waited } from "../runtime/phases.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { AggregationMessage, InputMeta } from "../wire/messages.ts";
import { vectorHash } from "../wire/sessionId.ts";
import { SumPhase } from "./proposing.ts";
import { AGAIN_WORK, type CoordinatorState, PROOFS_WORK, SIGNS_WORK } from "./state.ts";

/** Returns the phase after the inputs: validation if configured, otherwise summation. */
export function afterInputs(state: CoordinatorState, out: Outbox): Phase {
	const { context, collection, participant } = state;
	const metas = collection.metas();
	const scope = participant.validator.scopeOf(collection.sharing);
	if (scope === undefined || metas.length < context.config.minimumSurvivors)
		return summing(state, metas, undefined, out);
	participant.validator.useScope(scope);
	return new CollectStatementsPhase(state, new ValidationCoordinator(context, scope, metas, collection.kept));
}

/** Sums the accepted inputs, requesting them again if they were not kept. */
function summing(
	state: CoordinatorState,
	metas: readonly InputMeta[],
	validation: ValidationCoordinator | undefined,
	out: Outbox,
): Phase {
	const authors = metas.map(({ author }) => author);
	if (!state.collection.pass(authors, out) && validation !== undefined)
		return new ResendInputsPhase(state, validation);
	return new SumPhase(state, validation?.screening());
}

/** Collects the statements. */
class CollectStatementsPhase implements Phase {
	readonly step = "screening";
	readonly worksOnVectors = true;
	readonly #state: CoordinatorState;
	readonly #validation: ValidationCoordinator;

	constructor(state: CoordinatorState, validation: ValidationCoordinator) {
		this.#state = state;
		this.#validation = validation;
	}

	missing(): readonly PeerId[] {
		return this.#validation.silent();
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, this.#validation.request);
	}

	receive(from: PeerId, message: AggregationMessage, _blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "statement") this.#validation.add(message, from, out);
	}

	next(waited: Waited): Next {
		if (waited.timeouts === 0 && this.#state.context.awaited(this.missing()).length > 0) return undefined;
		return new CheckStatementsPhase(this.#state, this.#validation);
	}
}

/** Workers verify the statements' proofs and compare their claims with the actual inputs. */
class CheckStatementsPhase implements Phase {
	readonly step = "screening";
	readonly #state: CoordinatorState;
	readonly #validation: ValidationCoordinator;
	#asked = false;
	#comparison: "asked" | Extract<AggregationTaskResult, { kind: "signs" }> | undefined;
	#proofsAwaited = false;

	constructor(state: CoordinatorState, validation: ValidationCoordinator) {
		this.#state = state;
		this.#validation = validation;
	}

	missing(): readonly PeerId[] {
		return [];
	}

	ask(): void {}

	prompt(_again: boolean, out: Outbox): void {
		if (this.#asked) return;
		this.#asked = true;
		const proofs = this.#validation.proofTask();
		if (proofs === undefined) return;
		this.#proofsAwaited = true;
		out.work(PROOFS_WORK, proofs);
	}

	completed(_workId: string, result: AggregationTaskResult): void {
		if (result.kind === "signs") this.#comparison = result;
		if (result.kind !== "normsVerified") return;
		this.#validation.proofsChecked(result);
		this.#proofsAwaited = false;
	}

	next(_waited: Waited, out: Outbox): Next {
		const { sum, kept } = this.#state.collection;
		// The running sum must be complete before it is compared.
		if (kept === undefined && sum.isWorking) return undefined;
		if (this.#comparison === undefined) {
			const task = this.#validation.task(sum.total);
			if (task !== undefined) {
				this.#comparison = "asked";
				out.work(SIGNS_WORK, task);
			}
		}
		if (this.#comparison === "asked" || this.#proofsAwaited) return undefined;
		// A statement is missing or false, so the other inputs must be sent again.
		if (!this.#validation.compared(this.#comparison, out)) this.#state.collection.startAgain();
		return new DisputePhase(this.#state, this.#validation);
	}
}

/** Resolves contradictions between statements. */
class DisputePhase implements Phase {
	readonly step = "screening";
	readonly #state: CoordinatorState;
	readonly #validation: ValidationCoordinator;

	constructor(state: CoordinatorState, validation: ValidationCoordinator) {
		this.#state = state;
		this.#validation = validation;
	}

	missing(): readonly PeerId[] {
		return [...this.#validation.disputants().keys()];
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		const disputed = this.#validation.disputants().get(peer);
		if (disputed !== undefined) out.send(peer, disputed);
	}

	receive(from: PeerId, message: AggregationMessage): void {
		if (message.kind === "edgeSeeds") this.#validation.addSeeds(message, from);
	}

	next(waited: Waited, out: Outbox): Next {
		if (waited.timeouts === 0 && this.#state.context.awaited(this.missing()).length > 0) return undefined;
		return summing(this.#state, this.#validation.passed(), this.#validation, out);
	}
}

/**
 * Requests the accepted inputs again when some must be excluded and none were kept. Each is compared with its
 * statement before it is added.
 */
class ResendInputsPhase implements Phase {
	readonly step = "input";
	readonly inTurns = true;
	readonly carriesVectors = true;
	readonly #state: CoordinatorState;
	readonly #validation: ValidationCoordinator;
	readonly #missing: Map<PeerId, InputMeta>;
	readonly #comparing = new Map<PeerId, Uint8Array>();

	constructor(state: CoordinatorState, validation: ValidationCoordinator) {
		this.#state = state;
		this.#validation = validation;
		this.#missing = new Map(validation.passed().map((meta) => [meta.author, meta]));
		state.collection.startAgain();
	}

	missing(): readonly PeerId[] {
		return [...this.#missing.keys()];
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, { kind: "inputRequest", proposalHash: this.#validation.commitment });
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		const meta = this.#missing.get(from);
		if (message.kind !== "input" || meta === undefined || blob === undefined) return;
		const { length, modulusBits } = this.#state.context.config;
		if (!isPacked(blob, modulusBits, length) || !equalBytes(vectorHash(blob), meta.inputHash)) return;
		this.#missing.delete(from);
		this.#comparing.set(from, blob);
		out.work(AGAIN_WORK + from, this.#validation.taskFor(blob));
	}

	completed(workId: string, result: AggregationTaskResult, out: Outbox): void {
		const author = workId.slice(AGAIN_WORK.length);
		const packed = this.#comparing.get(author);
		if (result.kind !== "signs" || packed === undefined) return;
		this.#comparing.delete(author);
		if (this.#validation.confirmed(author, result, out)) this.#state.collection.addAgain(author, packed, out);
	}

	next(waited: Waited, out: Outbox): Next {
		const isWaiting = waited.timeouts === 0 && this.#state.context.awaited(this.missing()).length > 0;
		if (isWaiting || this.#comparing.size > 0 || this.#state.collection.sum.isWorking) return undefined;
		// Exclusion is permanent, which guarantees termination.
		this.#validation.leaveOut(this.missing());
		return summing(this.#state, this.#validation.passed(), this.#validation, out);
	}
}
