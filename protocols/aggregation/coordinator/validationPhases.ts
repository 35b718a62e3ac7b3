/** Between phases 2 and 3, where inputs are screened: statements, their comparison with the inputs, disputes. */
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { isPacked } from "../../../crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import { Examination } from "../inputValidation/coordinator.ts";
import { benchOf } from "../inputValidation/participant.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Next, Phase, Waited } from "../runtime/phases.ts";
import type { AggregationTaskResult } from "../tasks/tasks.ts";
import type { AggregationMessage, InputMeta } from "../wire/messages.ts";
import { vectorHash } from "../wire/sessionId.ts";
import { AGAIN_WORK, type CoordinatorState, PROOFS_WORK, SIGNS_WORK } from "./coordinator.ts";
import { SumPhase } from "./proposing.ts";

/** What follows the inputs: their screening, or their sum at once. */
export function afterInputs(state: CoordinatorState, out: Outbox): Phase {
	const { context, collection, participant } = state;
	const metas = collection.metas();
	const bench = benchOf(context, collection.sharing);
	if (bench === undefined || metas.length < context.config.minimumSurvivors)
		return summing(state, metas, undefined, out);
	participant.screener.judgeBy(bench);
	return new ScreenPhase(state, new Examination(context, bench, metas, collection.kept));
}

/** Adds up what was kept until it was known whose inputs are used. */
function summing(
	state: CoordinatorState,
	metas: readonly InputMeta[],
	examination: Examination | undefined,
	out: Outbox,
): Phase {
	const authors = metas.map(({ author }) => author);
	if (!state.collection.pass(authors, out) && examination !== undefined)
		return new AgainPhase(state, examination);
	return new SumPhase(state, examination?.screening());
}

/** Collects the statements. */
class ScreenPhase implements Phase {
	readonly step = "screening";
	readonly worksOnVectors = true;
	readonly #state: CoordinatorState;
	readonly #examination: Examination;

	constructor(state: CoordinatorState, examination: Examination) {
		this.#state = state;
		this.#examination = examination;
	}

	missing(): readonly PeerId[] {
		return this.#examination.silent();
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, this.#examination.request);
	}

	receive(from: PeerId, message: AggregationMessage, _blob: Uint8Array | undefined, out: Outbox): void {
		if (message.kind === "statement") this.#examination.add(message, from, out);
	}

	next(waited: Waited): Next {
		if (waited.timeouts === 0 && this.#state.context.awaited(this.missing()).length > 0) return undefined;
		return new StatementsPhase(this.#state, this.#examination);
	}
}

/** Workers check the statements' proofs, and compare what they say of the inputs with the inputs themselves. */
class StatementsPhase implements Phase {
	readonly step = "screening";
	readonly #state: CoordinatorState;
	readonly #examination: Examination;
	#asked = false;
	#comparison: "asked" | Extract<AggregationTaskResult, { kind: "signs" }> | undefined;
	#proofsAwaited = false;

	constructor(state: CoordinatorState, examination: Examination) {
		this.#state = state;
		this.#examination = examination;
	}

	missing(): readonly PeerId[] {
		return [];
	}

	ask(): void {}

	prompt(_again: boolean, out: Outbox): void {
		if (this.#asked) return;
		this.#asked = true;
		const proofs = this.#examination.proofTask();
		if (proofs === undefined) return;
		this.#proofsAwaited = true;
		out.work(PROOFS_WORK, proofs);
	}

	completed(_workId: string, result: AggregationTaskResult): void {
		if (result.kind === "signs") this.#comparison = result;
		if (result.kind !== "normsVerified") return;
		this.#examination.proofsChecked(result);
		this.#proofsAwaited = false;
	}

	next(_waited: Waited, out: Outbox): Next {
		const { sum, kept } = this.#state.collection;
		// What is being added up has to be there before it is compared.
		if (kept === undefined && sum.isWorking) return undefined;
		if (this.#comparison === undefined) {
			const task = this.#examination.task(sum.total);
			if (task !== undefined) {
				this.#comparison = "asked";
				out.work(SIGNS_WORK, task);
			}
		}
		if (this.#comparison === "asked" || this.#proofsAwaited) return undefined;
		// Somebody states nothing of its input, or something else: the others' have to come again.
		if (!this.#examination.compared(this.#comparison, out)) this.#state.collection.startAgain();
		return new DisputePhase(this.#state, this.#examination);
	}
}

/** Settles what the statements say of each other. */
class DisputePhase implements Phase {
	readonly step = "screening";
	readonly #state: CoordinatorState;
	readonly #examination: Examination;

	constructor(state: CoordinatorState, examination: Examination) {
		this.#state = state;
		this.#examination = examination;
	}

	missing(): readonly PeerId[] {
		return [...this.#examination.disputants().keys()];
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		const disputed = this.#examination.disputants().get(peer);
		if (disputed !== undefined) out.send(peer, disputed);
	}

	receive(from: PeerId, message: AggregationMessage): void {
		if (message.kind === "edgeSeeds") this.#examination.addSeeds(message, from);
	}

	next(waited: Waited, out: Outbox): Next {
		if (waited.timeouts === 0 && this.#state.context.awaited(this.missing()).length > 0) return undefined;
		return summing(this.#state, this.#examination.passed(), this.#examination, out);
	}
}

/**
 * Some inputs must not be in the sum, and the others were not kept: these are sent again, compared with their statements
 * one by one, and added up.
 */
class AgainPhase implements Phase {
	readonly step = "input";
	readonly inTurns = true;
	readonly carriesVectors = true;
	readonly #state: CoordinatorState;
	readonly #examination: Examination;
	readonly #missing: Map<PeerId, InputMeta>;
	readonly #comparing = new Map<PeerId, Uint8Array>();

	constructor(state: CoordinatorState, examination: Examination) {
		this.#state = state;
		this.#examination = examination;
		this.#missing = new Map(examination.passed().map((meta) => [meta.author, meta]));
		state.collection.startAgain();
	}

	missing(): readonly PeerId[] {
		return [...this.#missing.keys()];
	}

	ask(peer: PeerId, _again: boolean, out: Outbox): void {
		out.send(peer, { kind: "inputRequest", proposalHash: this.#examination.commitment });
	}

	receive(from: PeerId, message: AggregationMessage, blob: Uint8Array | undefined, out: Outbox): void {
		const meta = this.#missing.get(from);
		if (message.kind !== "input" || meta === undefined || blob === undefined) return;
		const { length, modulusBits } = this.#state.context.config;
		if (!isPacked(blob, modulusBits, length) || !equalBytes(vectorHash(blob), meta.inputHash)) return;
		this.#missing.delete(from);
		this.#comparing.set(from, blob);
		out.work(AGAIN_WORK + from, this.#examination.taskFor(blob));
	}

	completed(workId: string, result: AggregationTaskResult, out: Outbox): void {
		const author = workId.slice(AGAIN_WORK.length);
		const packed = this.#comparing.get(author);
		if (result.kind !== "signs" || packed === undefined) return;
		this.#comparing.delete(author);
		if (this.#examination.confirmed(author, result, out))
			this.#state.collection.addAgain(author, packed, out);
	}

	next(waited: Waited, out: Outbox): Next {
		const isWaiting = waited.timeouts === 0 && this.#state.context.awaited(this.missing()).length > 0;
		if (isWaiting || this.#comparing.size > 0 || this.#state.collection.sum.isWorking) return undefined;
		// Whoever is left out is so for good, so that this comes to an end.
		this.#examination.leaveOut(this.missing());
		return summing(this.#state, this.#examination.passed(), this.#examination, out);
	}
}
