/** Decides whether a round begins with a fast session (specification, FAST-1 and FAST-2), and holds that session. */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { KEPT_INPUT_BYTES } from "#crypto/aggregation/limits.ts";
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import type { Outgoing, PeerId } from "../../contract.ts";
import { countNeeded } from "../cohort/roundNeeds.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import { revealsProjections } from "../configuration/validationRules.ts";
import { type FastConfig, scatters } from "../fast/context.ts";
import type { FastMessage } from "../fast/messages.ts";
import type { PairKeys } from "../fast/pairKeys.ts";
import { canRunFast, fastSetOf } from "../fast/rules.ts";
import { type FastEffects, type FastOrigin, FastSession } from "../fast/session.ts";
import type { SumMessage } from "./sumMessages.ts";

export interface FastOptions extends Pick<FastConfig, "isPipelined" | "minimumScatteredLength"> {
	/** The job's pair keys, which all its rounds share. */
	readonly keys: PairKeys;
	/** The survivors of the previous round; empty if it has no sum. */
	readonly survivors: readonly PeerId[];
	/** Whether a member's operator allows fast rounds. */
	readonly isAllowedBy: (member: PeerId) => boolean;
}

/** Returns the configuration of a round's fast session, or undefined if it can have none. All members agree on this. */
function fastConfigOf(config: AggregationConfig, options: FastOptions): FastConfig | undefined {
	const { electorate, selected = electorate.members, screening, length, modulusBits } = config;
	const { survivors, isPipelined, minimumScatteredLength } = options;
	const fast = { ...config, selected: survivors.toSorted(), isPipelined, minimumScatteredLength };
	const isPlain =
		config.cohort.graph === "complete" &&
		(config.buffer ?? config.enoughInputs ?? config.publicBytes) === undefined;
	const canValidate =
		screening === undefined ||
		(!revealsProjections(screening) &&
			(scatters(fast) || survivors.length * packedSize(length, modulusBits) <= KEPT_INPUT_BYTES));
	const hasMembers =
		canRunFast(electorate, survivors.length) &&
		survivors.length >= config.minimumSurvivors &&
		survivors.includes(config.coordinator) &&
		survivors.every((member) => selected.includes(member));
	return isPlain && canValidate && hasMembers ? fast : undefined;
}

export class FastPath {
	/**
	 * Whether this node began the session before a restart. It may have paid for an input to iteration 0, and that charge
	 * does not cover another.
	 */
	readonly isSpent: boolean;
	readonly #options: FastOptions;
	readonly #config: FastConfig;
	/** At the leader: the members that cannot contribute to iteration 0 again. */
	readonly #spent = new Set<PeerId>();
	#session: FastSession | undefined;
	#state: "idle" | "running" | "left" = "idle";
	#isFollowing = false;
	#isClosed = false;

	/**
	 * @param config of the full session of iteration 0
	 * @returns undefined if the round cannot be a fast one
	 */
	static of(config: AggregationConfig, options: FastOptions, isSpent: boolean): FastPath | undefined {
		const fast = fastConfigOf(config, options);
		return fast && new FastPath(fast, options, isSpent);
	}

	private constructor(config: FastConfig, options: FastOptions, isSpent: boolean) {
		this.#config = config;
		this.#options = options;
		this.isSpent = isSpent;
	}

	get session(): FastSession | undefined {
		return this.#session;
	}

	get members(): readonly PeerId[] {
		return this.#config.selected;
	}

	get set(): FastSet {
		return fastSetOf(this.#config.electorate, this.members.length);
	}

	/** Whether iteration 0 belongs to the fast session at this node. */
	get holdsIteration(): boolean {
		return this.#state === "running" || this.#session?.accepted !== undefined;
	}

	accepts(proposalHash: Uint8Array): boolean {
		const accepted = this.#session?.accepted;
		return accepted !== undefined && equalBytes(accepted, proposalHash);
	}

	/**
	 * Begins the session. A linked member outside U forces a full round, so that no omission lasts. Absent members must allow
	 * fast rounds too, because they may return and need this round's result.
	 * @param linked the connected members, and this node
	 * @returns undefined if this node is not ready
	 */
	begin(linked: ReadonlySet<PeerId>): FastEffects | undefined {
		const { electorate, selected, self, round } = this.#config;
		const isAllowed = electorate.members.every(
			(peer) => peer === self.peer || this.#options.isAllowedBy(peer),
		);
		const isWhole = electorate.members.every((peer) => linked.has(peer) === selected.includes(peer));
		const mates = selected.filter((peer) => peer !== self.peer);
		const keys = isAllowed && isWhole ? this.#options.keys.take(round, mates) : undefined;
		if (keys === undefined) return undefined;
		this.#session = new FastSession(this.#config, { keys });
		for (const key of keys.values()) key.fill(0);
		this.#state = "running";
		return this.#session.start();
	}

	/** Spares the leader its wait for a member that has not begun the session. */
	decline(): FastEffects {
		const { selected, self, coordinator } = this.#config;
		if (this.#session !== undefined || coordinator === self.peer || !selected.includes(self.peer)) return {};
		return { send: [{ to: coordinator, message: { kind: "decline", isSpent: this.isSpent } }] };
	}

	receive(from: PeerId, message: FastMessage, nowMs: number, blob: Uint8Array | undefined): FastEffects {
		if (message.kind === "decline" && message.isSpent) this.#spent.add(from);
		return this.#session?.receive(from, message, nowMs, blob) ?? {};
	}

	/** Whether a full session could not replace a failed fast one, so that only a later iteration can have a sum. */
	leavesTooFew(linked: ReadonlySet<PeerId>): boolean {
		const able = [...linked].filter((peer) => !this.#spent.has(peer));
		return this.#state === "left" && able.length < countNeeded(this.#config).roster;
	}

	/** @throws AlthingError `aggregation.bad_held_session` */
	restore(held: ByteParts): void {
		this.#open({ held });
	}

	/** Leaves the session, which has failed or whose iteration was skipped. */
	leave(): void {
		this.#session?.stop();
		if (this.#state === "running") this.#state = "left";
	}

	/** Drops the session, because the sum of a full one is decided. */
	end(): void {
		this.leave();
		this.#session = undefined;
	}

	/** Passes on the decision of a sum of iteration 0, once. A node that does not know the proposal asks the others. */
	decided(proposalHash: Uint8Array, linked: ReadonlySet<PeerId>): FastEffects {
		if (this.#isFollowing) return {};
		this.#isFollowing = true;
		const session = this.#session ?? this.#open(undefined);
		const effects = session.decided(proposalHash);
		for (const peer of this.#config.electorate.members)
			if (!linked.has(peer)) session.connectivity(peer, false);
		return effects;
	}

	close(): void {
		this.#isClosed = true;
		this.#session?.close();
	}

	#open(origin: FastOrigin): FastSession {
		this.#session = new FastSession(this.#config, origin);
		if (this.#isClosed) this.#session.close();
		return this.#session;
	}
}

/** Sends each proposal or seed together with the statement that the same step signed for its receiver. */
export function withStatementsJoined(
	sends: readonly Outgoing<SumMessage>[],
): readonly Outgoing<SumMessage>[] {
	const joined: (Outgoing<SumMessage> | undefined)[] = [...sends];
	for (const [index, fast] of sends.entries()) {
		if (fast.message.kind !== "fast") continue;
		const at = joined.findLastIndex((one) => one?.to === fast.to && one.message.kind === "decision");
		const statement = joined[at]?.message;
		if (statement?.kind !== "decision") continue;
		const { message, values } = statement;
		joined[at] = { ...fast, message: { ...fast.message, decision: { message, values } } };
		joined[index] = undefined;
	}
	return joined.filter((one) => one !== undefined);
}
