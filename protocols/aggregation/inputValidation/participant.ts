/**
 * The participant's side of input validation: makes one statement about its own input, answers disputes, and
 * evaluates transcripts before voting.
 */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import { cohortTree, maskMates, metaLeaf, type Sharing } from "../cohort/cohort.ts";
import {
	revealsProjections,
	type ValidationOutcome,
	validatedNorm,
} from "../configuration/validationRules.ts";
import { droppedOf, survivorsOf } from "../proposal.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	droppedMaskKeys,
	type MaskRemoval,
	selfMaskKeys,
} from "../tasks/tasks.ts";
import type {
	InputMeta,
	MessageOf,
	Proposal,
	ValidationStatement,
	ValidationTranscript,
} from "../wire/messages.ts";
import { selfMaskKey } from "../wire/sessionId.ts";
import { isAuthentic, signStatement } from "../wire/statements.ts";
import { outcomeOf, type RevealedMasks } from "./afterUnmasking.ts";
import { type Evaluation, evaluate, showsTooLong } from "./evaluation.ts";
import { observedSharing, type ShownSession } from "./observedSession.ts";
import { ProofCache } from "./proofCache.ts";
import { proofTask, signsTask, verificationTask } from "./tasks.ts";
import {
	type Basis,
	basisOf,
	commitmentOf,
	metasFlaw,
	statedMask,
	statementFlaw,
	transcriptFlaw,
	transcriptHash,
	type ValidationScope,
	validationScope,
} from "./transcript.ts";

export const STATE_WORK = "state";
export const CHECK_WORK = "check:";

/** The maximum number of transcripts kept. An honest coordinator makes one. */
const MAX_TRANSCRIPTS = 4;

/** This node's own contribution to the session, as far as it exists yet. */
interface OwnInput {
	readonly sharing: Sharing | undefined;
	readonly packed: ByteParts | undefined;
	/** The same without its masks, if that is kept. */
	readonly unmasked?: Uint32Array | undefined;
	readonly meta: InputMeta | undefined;
	readonly selfSeed: Uint8Array | undefined;
	readonly isWithinBound: boolean;
	pairSeedTo(mate: PeerId): Uint8Array | undefined;
}

interface Evaluated {
	readonly screening: ValidationTranscript;
	readonly evaluation: Evaluation;
}

export class InputValidator {
	readonly #context: Context;
	readonly #contributor: OwnInput;
	readonly #proofs = new ProofCache();
	/** The hash of the only input set that this node makes a statement for. */
	#commitment: Uint8Array | undefined;
	/** The basis hash of this node's statement. */
	#basis: Uint8Array | undefined;
	#statement: ValidationStatement | undefined;
	/** All known transcripts by hash, for forwarding. */
	readonly #known = new Map<string, ValidationTranscript>();
	/** The hashes of the well-formed transcripts. */
	readonly #sound = new Set<string>();
	readonly #evaluated = new Map<string, Evaluated>();
	/** The statements under verification, by transcript hash. */
	readonly #checking = new Map<string, readonly ValidationStatement[]>();
	/** The scope of a coordinator or voter that is not in the share set. */
	#given: ValidationScope | undefined;

	constructor(context: Context, contributor: OwnInput) {
		this.#context = context;
		this.#contributor = contributor;
	}

	/**
	 * The scope for evaluating transcripts. Undefined without validation or without a view of the share set. It
	 * must never change: under another share set the rows differ, and every honest statement would look false.
	 */
	get scope(): ValidationScope | undefined {
		return this.scopeOf(this.#contributor.sharing) ?? this.#given;
	}

	/** Returns the scope for a share set, or undefined if the session does not validate inputs. */
	scopeOf(sharing: Sharing | undefined): ValidationScope | undefined {
		return sharing && validationScope(this.#context.config, sharing, this.#proofs);
	}

	/** Sets the scope for a coordinator, which may not be in the share set itself. */
	useScope(scope: ValidationScope): void {
		this.#given = scope;
	}

	/** Derives the scope for a member outside the roster from the session's records. */
	observe(proposal: Proposal, shown: ShownSession): void {
		this.#given ??= this.scopeOf(observedSharing(this.#context, proposal, shown));
	}

	/** Whether this node evaluates a share set that it is not part of. If so, it must not join another. */
	get observes(): boolean {
		return this.#given !== undefined && this.#contributor.sharing === undefined;
	}

	/**
	 * Answers `screen`, for one input set only. Each further set could reveal 16 more projections of the input.
	 */
	state({ header, metas, nonce }: MessageOf<"screen">, out: Outbox): void {
		const { config, coordinator, self } = this.#context;
		const { scope } = this;
		const { packed, meta } = this.#contributor;
		if (scope === undefined || packed === undefined || meta === undefined) return;
		const { sharing } = scope;
		const commitment = commitmentOf(sharing, { metas, nonce });
		if (header.author !== coordinator || !equalBytes(header.sid, sharing.roster.sid) || !isAuthentic(header))
			return;
		const own = metas.find(({ author }) => author === self);
		const flaw = equalBytes(header.commitment, commitment)
			? metasFlaw(sharing, metas)
			: "it is not the one that was signed";
		if (flaw !== undefined || metas.length < config.minimumSurvivors) {
			const why = flaw ?? "it has too few inputs";
			out.fault(
				coordinator,
				"bad_screening",
				`${coordinator} asked to validate an unacceptable set of inputs: ${why}.`,
			);
			return;
		}
		if (own === undefined || !equalBytes(own.inputHash, meta.inputHash)) return;
		if (this.#commitment !== undefined) {
			if (equalBytes(this.#commitment, commitment)) this.#sendAgain(out);
			return;
		}
		this.#commitment = commitment;
		this.#project(basisOf(commitment), out);
	}

	#project(basis: Basis, out: Outbox): void {
		const { scope } = this;
		const { packed, unmasked, selfSeed } = this.#contributor;
		if (scope === undefined || packed === undefined || selfSeed === undefined) return;
		this.#basis = basis.hash;
		const { sid } = scope.sharing.roster;
		const mates = maskMates(scope.sharing, this.#context.self);
		const pairSeeds = mates.map((mate) => this.#contributor.pairSeedTo(mate) as Uint8Array);
		const keys = [selfMaskKey(sid, selfSeed), ...pairSeeds];
		const task = revealsProjections(scope.rules)
			? signsTask(scope, basis, [packed], keys)
			: { ...proofTask(scope, basis, this.#context.self, packed, keys), unmasked };
		out.work(STATE_WORK, task);
	}

	/**
	 * Signs and sends the statement, unless the rows make an input within the bound look too long. That has
	 * probability 2^-40, but a coordinator can try many rows, so this node drops out rather than convict
	 * itself.
	 */
	completed(result: AggregationTaskResult, out: Outbox): void {
		const { scope } = this;
		const { isWithinBound } = this.#contributor;
		if (scope === undefined) return;
		const stated = statedIn(result);
		if (stated === undefined || this.#basis === undefined) return;
		const statement = signStatement<ValidationStatement>(this.#context.config.self, {
			kind: "statement",
			sid: scope.sharing.roster.sid,
			commitment: this.#basis,
			...stated,
		});
		if (isWithinBound && showsTooLong(scope, statement)) return;
		this.#statement = statement;
		this.#sendAgain(out);
	}

	#sendAgain(out: Outbox): void {
		const statement = this.#statement;
		if (statement !== undefined) out.send(this.#context.coordinator, { kind: "statement", statement });
	}

	/**
	 * Reveals the seed of each edge whose other end signed a contradictory statement. That member is corrupt
	 * and already knows the seed.
	 */
	openDisputed({ statements }: MessageOf<"disputed">, out: Outbox): void {
		const { scope } = this;
		const own = this.#statement;
		if (scope === undefined || own === undefined) return;
		const { sharing } = scope;
		const edges = statements.flatMap((theirs) => {
			if (theirs.author === own.author || statementFlaw(scope, own.commitment, theirs) !== undefined)
				return [];
			const mine = statedMask(sharing, own, theirs.author);
			const other = statedMask(sharing, theirs, own.author);
			const seed = this.#contributor.pairSeedTo(theirs.author);
			if (mine === undefined || other === undefined || seed === undefined || equalBytes(mine, other))
				return [];
			return [{ peer: theirs.author, seed }];
		});
		out.send(this.#context.coordinator, { kind: "edgeSeeds", sid: sharing.roster.sid, edges });
	}

	/**
	 * Stores a transcript and evaluates it if possible.
	 * @returns why it is malformed, or undefined
	 */
	learn(screening: ValidationTranscript): string | undefined {
		const { scope } = this;
		const key = toHex(transcriptHash(screening));
		if (this.#known.size < MAX_TRANSCRIPTS) this.#known.set(key, screening);
		if (scope === undefined) return undefined;
		if (this.#evaluated.has(key) || this.#evaluated.size >= MAX_TRANSCRIPTS) return undefined;
		const flaw = transcriptFlaw(scope, screening);
		if (flaw === undefined) {
			this.#sound.add(key);
			this.#evaluate(key);
		}
		return flaw;
	}

	/** Evaluates a well-formed transcript once its proofs are verified. */
	#evaluate(key: string): void {
		const { scope } = this;
		const screening = this.#known.get(key);
		if (scope === undefined || screening === undefined || !this.#sound.has(key) || this.#evaluated.has(key))
			return;
		if (!this.#isReady(screening)) return;
		this.#evaluated.set(key, { screening, evaluation: evaluate(scope, screening) });
	}

	#isReady(screening: ValidationTranscript): boolean {
		return this.#uncheckedIn(screening).length === 0;
	}

	/** Returns the statements whose proofs this node has not verified. */
	#uncheckedIn({ statements }: ValidationTranscript): ValidationStatement[] {
		const { config } = this.#context;
		const proven = config.screening !== undefined && !revealsProjections(config.screening);
		return proven ? this.#proofs.unchecked(statements) : [];
	}

	/** Whether evaluating a proposal's transcript is not blocked on proof verification. */
	holdsAll({ screening }: Proposal): boolean {
		const key = screening && toHex(screening);
		const known = key === undefined || !this.#sound.has(key) ? undefined : this.#known.get(key);
		return known === undefined || this.#isReady(known);
	}

	/** Records a worker's verification of a transcript's proofs. */
	checked(key: string, result: AggregationTaskResult): void {
		const statements = this.#checking.get(key);
		this.#checking.delete(key);
		if (statements !== undefined) this.#proofs.take(statements, result);
	}

	/**
	 * Evaluates a proposal's transcript, or starts verifying its proofs.
	 * @returns false while verification is pending
	 */
	complete(proposal: Proposal, out: Outbox): boolean {
		const key = proposal.screening && toHex(proposal.screening);
		const known = key === undefined || !this.#sound.has(key) ? undefined : this.#known.get(key);
		if (key === undefined || known === undefined || this.#evaluated.has(key)) return true;
		const unchecked = this.#uncheckedIn(known);
		if (unchecked.length > 0) {
			const { scope } = this;
			if (scope !== undefined && !this.#checking.has(key)) {
				this.#checking.set(key, unchecked);
				out.work(CHECK_WORK + key, verificationTask(scope, unchecked));
			}
			return false;
		}
		this.#evaluate(key);
		return true;
	}

	/** Returns the transcript that a proposal refers to, if known. */
	transcriptOf({ screening }: Proposal): ValidationTranscript | undefined {
		return screening && this.#known.get(toHex(screening));
	}

	/** Whether this node has evaluated the proposal's transcript. */
	hasEvaluated({ screening }: Proposal): boolean {
		return screening !== undefined && this.#evaluated.has(toHex(screening));
	}

	/** Returns why a proposal's survivors do not match its transcript, or undefined. */
	survivorsFlaw(proposal: Proposal): string | undefined {
		if (this.#context.config.screening === undefined)
			return proposal.screening === undefined
				? undefined
				: "it has a validation transcript, but this session does not validate inputs";
		const judged = proposal.screening && this.#evaluated.get(toHex(proposal.screening));
		if (judged === undefined) return "its validation transcript is missing";
		const { passed } = judged.evaluation;
		const { graph } = this.#context;
		const survivors = survivorsOf(graph, proposal);
		const unscreened = survivors.find((survivor) => !passed.includes(survivor));
		if (unscreened !== undefined) return `the input of ${unscreened} did not pass validation`;
		if (survivors.length < passed.length) return "it leaves out an input that passed validation";
		const screened = judged.screening.metas.filter(({ author }) => survivors.includes(author));
		const tree = cohortTree(graph, new Map(screened.map((meta) => [meta.author, meta])), metaLeaf);
		return equalBytes(tree.root, proposal.metaTree) ? undefined : "its inputs are not the validated ones";
	}

	/** Whether an evaluated transcript excludes this node's input. */
	leftOut({ screening }: Proposal): boolean {
		const judged = screening && this.#evaluated.get(toHex(screening));
		return judged !== undefined && !judged.evaluation.passed.includes(this.#context.self);
	}

	/** Returns the task that projects the revealed masks and the masked sum. */
	openedTask(proposal: Proposal, masks: MaskRemoval, maskedSum: Uint8Array): AggregationTask | undefined {
		const { scope } = this;
		const screening = this.transcriptOf(proposal);
		if (scope === undefined || screening === undefined) return undefined;
		const basis = basisOf(commitmentOf(scope.sharing, screening));
		const [own, dropped] = [selfMaskKeys(masks), [...droppedMaskKeys(masks)]];
		const keys = [...own, ...dropped.map(({ key }) => key)];
		const signs = [
			...own.map(() => 1 as const),
			...dropped.map(({ survivor, gone }) => (survivor < gone ? 1 : -1)),
		];
		return signsTask(scope, basis, [maskedSum], keys, signs);
	}

	/** Computes the outcome from the result of {@link openedTask}. */
	outcome(
		proposal: Proposal,
		masks: MaskRemoval,
		result: AggregationTaskResult,
		sum: Uint32Array,
	): ValidationOutcome | undefined {
		const { scope } = this;
		const judged = proposal.screening && this.#evaluated.get(toHex(proposal.screening));
		if (scope === undefined || judged === undefined || result.kind !== "signs") return undefined;
		const survivors = survivorsOf(this.#context.graph, proposal);
		const opened: RevealedMasks = {
			self: new Map(survivors.map((peer, i) => [peer, result.keys[i] as Uint8Array])),
			dropped: new Map(
				[...droppedMaskKeys(masks)].map(({ survivor, gone }, i) => [
					`${survivor} ${gone}`,
					result.keys[survivors.length + i] as Uint8Array,
				]),
			),
			sum: result.vectors[0] as Uint8Array,
			sumNorm: validatedNorm(sum, scope.rules, scope.modulusBits),
		};
		const summed = {
			survivors,
			dropped: droppedOf(this.#context.graph, proposal),
			proposer: proposal.proposer,
		};
		return outcomeOf(scope, summed, judged.screening, judged.evaluation, opened);
	}
}

/** Extracts the fields of this node's statement from a worker's result. */
function statedIn(
	result: AggregationTaskResult,
): Pick<ValidationStatement, "input" | "self" | "mates" | "lengthClass" | "proof"> | undefined {
	if (result.kind === "signs") {
		const [self, ...mates] = result.keys as [Uint8Array, ...Uint8Array[]];
		return { input: result.vectors[0] as Uint8Array, self, mates };
	}
	if (result.kind !== "normProven") return undefined;
	const { input, commitments, lengthClass, proof } = result;
	const [self, ...mates] = commitments as [Uint8Array, ...Uint8Array[]];
	return { input, self, mates, lengthClass, proof };
}
