/**
 * A member's side of input validation in a fast session. Every input must pass. Otherwise a full session follows, which
 * settles disputes and convicts offenders.
 */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { accusation, type ValidationOutcome } from "../configuration/validationRules.ts";
import {
	basisOf,
	commitmentOf,
	type Evaluation,
	evaluate,
	InputValidator,
	outcomeOf,
	type RevealedMasks,
	signsTask,
	type ValidationScope,
	verificationTask,
} from "../inputValidation/index.ts";
import { Outbox } from "../runtime/outbox.ts";
import type { AggregationTask, AggregationTaskResult } from "../tasks/tasks.ts";
import type { ValidationStatement, ValidationTranscript } from "../wire/messages.ts";
import { canonical } from "../wire/statements.ts";
import type { FastContext, FastOutbox } from "./context.ts";
import type { FastContributor } from "./contributor.ts";
import type { FastMessageOf } from "./messages.ts";
import type { Proposed } from "./proposal.ts";

export const PROOFS_WORK = "proofs";

/** Runs a step of a role that full sessions have too. Such a role sends nothing here but statements. */
export function withSharedRole<T>(out: FastOutbox, run: (out: Outbox) => T): T {
	const inner = new Outbox();
	const result = run(inner);
	for (const { to, message } of inner.sends) if (message.kind === "statement") out.send(to, message);
	out.include(inner.effects());
	return result;
}

export class FastValidation {
	readonly scope: ValidationScope;
	readonly #context: FastContext;
	readonly #validator: InputValidator | undefined;
	/** The statements whose proofs a worker is verifying. */
	#checking: readonly ValidationStatement[] | undefined;
	#judged: { readonly transcript: ValidationTranscript; readonly evaluation: Evaluation } | undefined;

	/** @param contributor absent if this node has no input in memory */
	constructor(context: FastContext, scope: ValidationScope, contributor: FastContributor | undefined) {
		this.#context = context;
		this.scope = scope;
		this.#validator = contributor && new InputValidator(context, contributor);
	}

	/** Answers the leader's request for a statement, once. */
	state(request: FastMessageOf<"screen">["request"], out: FastOutbox): void {
		withSharedRole(out, (inner) => this.#validator?.state(request, inner));
	}

	stated(result: AggregationTaskResult, out: FastOutbox): void {
		withSharedRole(out, (inner) => this.#validator?.completed(result, inner));
	}

	/**
	 * Returns whether every input of a well-formed transcript passes.
	 * @returns undefined while its proofs are being verified
	 */
	passes(transcript: ValidationTranscript, out: FastOutbox): boolean | undefined {
		const { scope } = this;
		if (this.#judged?.transcript !== transcript) {
			if (this.#checking !== undefined) return undefined;
			const unchecked = scope.norms.unchecked(transcript.statements);
			if (unchecked.length > 0) {
				this.#checking = unchecked;
				out.work(PROOFS_WORK, verificationTask(scope, unchecked));
				return undefined;
			}
			this.#judged = { transcript, evaluation: evaluate(scope, transcript) };
		}
		return this.#judged.evaluation.passed.length === this.#context.selected.length;
	}

	checked(result: AggregationTaskResult): void {
		this.scope.norms.take(this.#checking ?? [], result);
		this.#checking = undefined;
	}

	/** Returns the task that projects the masked sum and the revealed self masks. */
	openedTask(
		transcript: ValidationTranscript,
		sum: ByteParts,
		keys: readonly Uint8Array[],
		unmasked: Uint32Array,
	): AggregationTask {
		const basis = basisOf(commitmentOf(this.scope.sharing, transcript));
		return { ...signsTask(this.scope, basis, [sum], keys), unmasked };
	}

	/** Returns the outcome of the transcript that last {@link passes}, and reports its offenders. */
	outcome({ origin }: Proposed, opened: RevealedMasks, out: FastOutbox): ValidationOutcome | undefined {
		if (this.#judged === undefined) return undefined;
		const { transcript, evaluation } = this.#judged;
		const summed = { survivors: this.#context.selected, dropped: [], proposer: origin.author };
		const outcome = outcomeOf(this.scope, summed, transcript, evaluation, opened);
		for (const offender of outcome.offenders) {
			const statement = transcript.statements.find(({ author }) => author === offender.peer);
			const evidence = offender.offence === "wrong_input" ? origin : statement;
			out.fault(offender.peer, offender.offence, accusation(offender), evidence && [canonical(evidence)]);
		}
		return outcome;
	}
}
