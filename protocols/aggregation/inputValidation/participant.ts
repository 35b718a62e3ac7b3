/** A participant's part in a screening: states its projections once, and keeps the screenings it has judged. */
import { equalBytes, toHex } from "../../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import { cohortTree, maskMates, metaLeaf } from "../cohort/cohort.ts";
import type { Contributor } from "../participant/contributor.ts";
import { survivorsOf } from "../proposal.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	droppedMaskKeys,
	type MaskRemoval,
	selfMaskKeys,
} from "../tasks/tasks.ts";
import type { MessageOf, Proposal, Screening, ScreenStatement } from "../wire/messages.ts";
import { selfMaskKey } from "../wire/sessionId.ts";
import { isAuthentic, signStatement } from "../wire/statements.ts";
import {
	type Basis,
	type Bench,
	basisOf,
	commitmentOf,
	judge,
	metasFlaw,
	type OpenedMasks,
	outcomeOf,
	proofTask,
	screeningFlaw,
	screeningHash,
	showsTooLong,
	signsTask,
	statedMask,
	statementFlaw,
	type Verdict,
	verificationTask,
} from "./evaluation.ts";
import { observedSharing, type ShownSession } from "./observedSession.ts";
import { type ScreeningOutcome, screenedNorm, tellsProjections } from "./outcome.ts";

export const STATE_WORK = "state";
export const CHECK_WORK = "check:";

/** Distinct screenings kept; an honest coordinator makes one. */
const MAX_SCREENINGS = 4;

interface Judged {
	readonly screening: Screening;
	readonly verdict: Verdict;
}

export class Screener {
	readonly #context: Context;
	readonly #contributor: Contributor;
	/** The one set of inputs that this node answers for. */
	#commitment: Uint8Array | undefined;
	/** What its statement is about. */
	#basis: Uint8Array | undefined;
	#statement: ScreenStatement | undefined;
	/** By hash, judged or not: to pass on. */
	readonly #known = new Map<string, Screening>();
	/** Hashes of those whose form is sound. */
	readonly #sound = new Set<string>();
	readonly #judged = new Map<string, Judged>();
	/** Statements whose proofs a worker checks, by the screening's hash. */
	readonly #checking = new Map<string, readonly ScreenStatement[]>();
	/** The view of the share set of a coordinator or voter that takes no part itself. */
	#given: Bench | undefined;

	constructor(context: Context, contributor: Contributor) {
		this.#context = context;
		this.#contributor = contributor;
	}

	/**
	 * What screenings are judged by; undefined where inputs are not screened, or without a view of the share set.
	 * It must never change: under another share set the rows differ, and every honest statement would look false.
	 */
	get bench(): Bench | undefined {
		return benchOf(this.#context, this.#contributor.sharing) ?? this.#given;
	}

	/** A coordinator knows the share set though it may not be in it: excluded, or not asked to contribute. */
	judgeBy(bench: Bench): void {
		this.#given = bench;
	}

	/** A member without a part in the session is shown what the proposal's screening is judged by. */
	observe(proposal: Proposal, shown: ShownSession): void {
		this.#given ??= benchOf(this.#context, observedSharing(this.#context, proposal, shown));
	}

	/** Whether this node judges by a share set that it has no part in. It must not join another one then. */
	get observes(): boolean {
		return this.#given !== undefined && this.#contributor.sharing === undefined;
	}

	/**
	 * Answers for one set of inputs only: other sets would have other projections, each of which may tell 16 scalars
	 * of the input.
	 */
	state({ header, metas, nonce }: MessageOf<"screen">, out: Outbox): void {
		const { config, coordinator, self } = this.#context;
		const { bench } = this;
		const { packed, meta } = this.#contributor;
		if (bench === undefined || packed === undefined || meta === undefined) return;
		const { sharing } = bench;
		const commitment = commitmentOf(sharing, { metas, nonce });
		if (header.author !== coordinator || !equalBytes(header.sid, sharing.roster.sid) || !isAuthentic(header))
			return;
		const own = metas.find(({ author }) => author === self);
		const flaw = equalBytes(header.commitment, commitment)
			? metasFlaw(sharing, metas)
			: "it is not the one that was signed";
		if (flaw !== undefined || metas.length < config.minimumSurvivors) {
			const why = flaw ?? "it is about too few inputs";
			out.fault(
				coordinator,
				"bad_screening",
				`${coordinator} asked to screen an unacceptable set of inputs: ${why}.`,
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
		const { bench } = this;
		const { packed, selfSeed } = this.#contributor;
		if (bench === undefined || packed === undefined || selfSeed === undefined) return;
		this.#basis = basis.hash;
		const { sid } = bench.sharing.roster;
		const mates = maskMates(bench.sharing, this.#context.self);
		const pairSeeds = mates.map((mate) => this.#contributor.pairSeedTo(mate) as Uint8Array);
		const keys = [selfMaskKey(sid, selfSeed), ...pairSeeds];
		const task = tellsProjections(bench.rules)
			? signsTask(bench, basis, [packed], keys)
			: proofTask(bench, basis, this.#context.self, packed, keys);
		out.work(STATE_WORK, task);
	}

	/**
	 * Sends the statement that a worker made, unless the rows make an input within the bound look too long.
	 * That has a chance of 2^-40, but a coordinator can try many rows: this node drops out rather than convict itself.
	 */
	completed(result: AggregationTaskResult, out: Outbox): void {
		const { bench } = this;
		const { isWithinBound } = this.#contributor;
		if (bench === undefined) return;
		const stated = statedIn(result);
		if (stated === undefined || this.#basis === undefined) return;
		const statement = signStatement<ScreenStatement>(this.#context.config.self, {
			kind: "statement",
			sid: bench.sharing.roster.sid,
			commitment: this.#basis,
			...stated,
		});
		if (isWithinBound && showsTooLong(bench, statement)) return;
		this.#statement = statement;
		this.#sendAgain(out);
	}

	#sendAgain(out: Outbox): void {
		const statement = this.#statement;
		if (statement !== undefined) out.send(this.#context.coordinator, { kind: "statement", statement });
	}

	/**
	 * Opens the seeds of edges whose other end stated another mask than this node did: it lied, hence it is
	 * corrupt, and knows the seed anyway. Nothing is opened for an unsigned claim.
	 */
	openDisputed({ statements }: MessageOf<"disputed">, out: Outbox): void {
		const { bench } = this;
		const own = this.#statement;
		if (bench === undefined || own === undefined) return;
		const { sharing } = bench;
		const edges = statements.flatMap((theirs) => {
			if (theirs.author === own.author || statementFlaw(bench, own.commitment, theirs) !== undefined)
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
	 * Keeps a screening, and judges it if this node can.
	 * @returns what is wrong with its form, or undefined
	 */
	learn(screening: Screening): string | undefined {
		const { bench } = this;
		const key = toHex(screeningHash(screening));
		if (this.#known.size < MAX_SCREENINGS) this.#known.set(key, screening);
		if (bench === undefined) return undefined;
		if (this.#judged.has(key) || this.#judged.size >= MAX_SCREENINGS) return undefined;
		const flaw = screeningFlaw(bench, screening);
		if (flaw === undefined) {
			this.#sound.add(key);
			this.#judge(key);
		}
		return flaw;
	}

	/** Judges a screening of sound form once its proofs are checked. */
	#judge(key: string): void {
		const { bench } = this;
		const screening = this.#known.get(key);
		if (bench === undefined || screening === undefined || !this.#sound.has(key) || this.#judged.has(key))
			return;
		if (!this.#isReady(screening)) return;
		this.#judged.set(key, { screening, verdict: judge(bench, screening) });
	}

	#isReady(screening: Screening): boolean {
		return this.#uncheckedIn(screening).length === 0;
	}

	/** Statements whose proofs nobody has checked here. */
	#uncheckedIn({ statements }: Screening): ScreenStatement[] {
		const { norms, config } = this.#context;
		const proven = config.screening !== undefined && !tellsProjections(config.screening);
		return proven ? norms.unchecked(statements) : [];
	}

	/** Whether nothing is missing to judge a proposal's screening, as far as this node would judge it. */
	holdsAll({ screening }: Proposal): boolean {
		const key = screening && toHex(screening);
		const known = key === undefined || !this.#sound.has(key) ? undefined : this.#known.get(key);
		return known === undefined || this.#isReady(known);
	}

	/** A worker has checked the proofs of a screening. */
	checked(key: string, result: AggregationTaskResult): void {
		const statements = this.#checking.get(key);
		this.#checking.delete(key);
		if (statements !== undefined) this.#context.norms.take(statements, result);
	}

	/**
	 * Judges a proposal's screening, or has its proofs checked.
	 * @returns false while something is missing
	 */
	complete(proposal: Proposal, out: Outbox): boolean {
		const key = proposal.screening && toHex(proposal.screening);
		const known = key === undefined || !this.#sound.has(key) ? undefined : this.#known.get(key);
		if (key === undefined || known === undefined || this.#judged.has(key)) return true;
		const unchecked = this.#uncheckedIn(known);
		if (unchecked.length > 0) {
			const { bench } = this;
			if (bench !== undefined && !this.#checking.has(key)) {
				this.#checking.set(key, unchecked);
				out.work(CHECK_WORK + key, verificationTask(bench, unchecked));
			}
			return false;
		}
		this.#judge(key);
		return true;
	}

	/** The screening that a proposal names, if this node knows it. */
	screeningOf({ screening }: Proposal): Screening | undefined {
		return screening && this.#known.get(toHex(screening));
	}

	/** Whether this node can tell what becomes of the sum: it knows the screening and the share set. */
	hasJudged({ screening }: Proposal): boolean {
		return screening !== undefined && this.#judged.has(toHex(screening));
	}

	/** What is wrong with a proposal's survivors by the screening it names, or undefined. */
	survivorsFlaw(proposal: Proposal): string | undefined {
		if (this.#context.config.screening === undefined)
			return proposal.screening === undefined ? undefined : "it names a screening where there is none";
		const judged = proposal.screening && this.#judged.get(toHex(proposal.screening));
		if (judged === undefined) return "it comes without the screening of its inputs";
		const { passed } = judged.verdict;
		const { graph } = this.#context;
		const survivors = survivorsOf(graph, proposal);
		const unscreened = survivors.find((survivor) => !passed.includes(survivor));
		if (unscreened !== undefined) return `the input of ${unscreened} did not pass its screening`;
		if (survivors.length < passed.length) return "it leaves out an input that passed its screening";
		const screened = judged.screening.metas.filter(({ author }) => survivors.includes(author));
		const tree = cohortTree(graph, new Map(screened.map((meta) => [meta.author, meta])), metaLeaf);
		return equalBytes(tree.root, proposal.metaTree) ? undefined : "its inputs are not the screened ones";
	}

	/** True when a known screening left this node's input out. */
	leftOut({ screening }: Proposal): boolean {
		const judged = screening && this.#judged.get(toHex(screening));
		return judged !== undefined && !judged.verdict.passed.includes(this.#context.self);
	}

	/** The work that shows what the statements said of masks that are open now, and of the masked inputs together. */
	openedTask(proposal: Proposal, masks: MaskRemoval, maskedSum: Uint8Array): AggregationTask | undefined {
		const { bench } = this;
		const screening = this.screeningOf(proposal);
		if (bench === undefined || screening === undefined) return undefined;
		const basis = basisOf(commitmentOf(bench.sharing, screening));
		const dropped = [...droppedMaskKeys(masks)].map(({ key }) => key);
		return signsTask(bench, basis, [maskedSum], [...selfMaskKeys(masks), ...dropped]);
	}

	/** The outcome, from the answer to {@link openedTask}. */
	outcome(
		proposal: Proposal,
		masks: MaskRemoval,
		result: AggregationTaskResult,
		sum: Uint32Array,
	): ScreeningOutcome | undefined {
		const { bench } = this;
		const judged = proposal.screening && this.#judged.get(toHex(proposal.screening));
		if (bench === undefined || judged === undefined || result.kind !== "signs") return undefined;
		const survivors = survivorsOf(this.#context.graph, proposal);
		const opened: OpenedMasks = {
			self: new Map(survivors.map((peer, i) => [peer, result.keys[i] as Uint8Array])),
			dropped: new Map(
				[...droppedMaskKeys(masks)].map(({ survivor, gone }, i) => [
					`${survivor} ${gone}`,
					result.keys[survivors.length + i] as Uint8Array,
				]),
			),
			sum: result.vectors[0] as Uint8Array,
			sumNorm: screenedNorm(sum, bench.rules, bench.modulusBits),
		};
		return outcomeOf(bench, proposal, judged.screening, judged.verdict, opened);
	}
}

/** What a worker's answer says of the own input and its masks. */
function statedIn(
	result: AggregationTaskResult,
): Pick<ScreenStatement, "input" | "self" | "mates" | "lengthClass" | "proof"> | undefined {
	if (result.kind === "signs") {
		const [self, ...mates] = result.keys as [Uint8Array, ...Uint8Array[]];
		return { input: result.vectors[0] as Uint8Array, self, mates };
	}
	if (result.kind !== "normProven") return undefined;
	const { input, commitments, lengthClass, proof } = result;
	const [self, ...mates] = commitments as [Uint8Array, ...Uint8Array[]];
	return { input, self, mates, lengthClass, proof };
}

/** What a node judges screenings by. */
export function benchOf(
	{ config, norms }: Context,
	sharing: Bench["sharing"] | undefined,
): Bench | undefined {
	const { screening: rules, length, modulusBits } = config;
	if (rules === undefined || sharing === undefined) return undefined;
	const { members } = config.electorate;
	return { sharing, rules, members, length, modulusBits, norms };
}

/** The statements of mates that contradict a member's own, for it to answer. */
export function contradicting(
	disputes: Verdict["disputes"],
	member: PeerId,
	statements: ReadonlyMap<PeerId, ScreenStatement>,
): ScreenStatement[] {
	return disputes.flatMap((ends) => {
		if (!ends.includes(member)) return [];
		const mate = ends.find((end) => end !== member) as PeerId;
		return [statements.get(mate) as ScreenStatement];
	});
}
