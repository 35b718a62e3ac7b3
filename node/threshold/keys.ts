/**
 * The threshold key service, for the RPC and the rest of the node. It is active while this node is a member
 * of a federation.
 */

import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { forEachPurpose, publicKey } from "../../crypto/threshold/keyset.ts";
import { type Charter, isLarge } from "../../protocols/federation/index.ts";
import { type CurrentKey, type KeyView, refreshMs } from "../../protocols/threshold/index.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import type { KeyService, KeyStatus } from "../api/federation/thresholdKey.ts";
import { changedRules } from "../federation/changedRules.ts";
import type { FederationCommands } from "../federation/commands.ts";
import type { Federation } from "../federation/federation.ts";
import { peerNamed, rosterOf } from "../federation/roster.ts";
import { thresholdFlaw } from "../federation/rules/review.ts";
import { Keyring, type KeyringOptions } from "./keyring.ts";
import { pendingRenewal } from "./pendingRenewal.ts";

export type KeysOptions = Omit<KeyringOptions, "network" | "chain" | "hasApproved">;

type Options = KeysOptions & Pick<FederationCommands, "proposeRules">;

export class Keys implements KeyService {
	readonly #options: Options;
	readonly #federation: () => Federation | undefined;
	/** The federation that this node has joined. It is set before the rest of the node can see it. */
	#joined: Pick<Federation, "chain"> | undefined;
	#keyring: Keyring | undefined;
	#erasing: Promise<void> | undefined;

	/** @param federation returns this node's federation, once it is open */
	constructor(options: Options, federation: () => Federation | undefined) {
		this.#options = options;
		this.#federation = federation;
	}

	/**
	 * Returns the key with this node's share, if any, or undefined if there is no key yet. `keys.epoch` events
	 * announce changes.
	 */
	current(): CurrentKey | undefined {
		return this.#keyring?.current();
	}

	/** See {@link KeyView.unapproved}. */
	unapproved(): KeyView["unapproved"] {
		return this.#keyring?.view().unapproved ?? [];
	}

	/** Starts the keyring when this node becomes a member. */
	async open(
		network: KeyringOptions["network"],
		federation: Pick<Federation, "chain" | "hasApproved">,
	): Promise<void> {
		const { chain } = federation;
		if (chain === undefined) return;
		this.#joined = federation;
		if (this.#isKeyless) return await Keyring.eraseLeftovers(this.#options);
		const hasApproved = (requestId: string) => federation.hasApproved(requestId);
		this.#keyring = await Keyring.open({ ...this.#options, network, chain, hasApproved });
		// The charter may have changed while the share was read.
		if (federation.chain !== chain) this.charterChanged();
	}

	charterChanged(): void {
		const chain = this.#joined?.chain;
		if (chain === undefined || this.#keyring === undefined) return;
		// Shares that are never renewed would let an attacker collect them over the years.
		if (this.#isKeyless) this.#erasing = this.leave().catch(this.#options.onFatal);
		else this.#keyring.charterChanged(chain);
	}

	async stop(): Promise<void> {
		await this.#erasing;
		await this.#keyring?.stop();
		this.#keyring = undefined;
	}

	/** Erases this node's share when it leaves the federation, or the federation gives up its key. */
	async leave(): Promise<void> {
		const keyring = this.#keyring;
		this.#keyring = undefined;
		await keyring?.erase();
	}

	/** Undefined if this node is not a member of a federation that can have a key. */
	get status(): KeyStatus | undefined {
		return this.#keyring && this.#status(this.#keyring);
	}

	async show(): Promise<KeyStatus> {
		if (!this.#isKeyless) return this.#status(this.#opened());
		return {
			key: null,
			making: null,
			renewal: null,
			repairs: [],
			conflict: null,
			convicted: [],
			keyless: true,
		};
	}

	async refresh(): Promise<KeyStatus> {
		const keyring = this.#opened();
		await keyring.refresh();
		return this.#status(keyring);
	}

	async recover(): Promise<KeyStatus> {
		const keyring = this.#opened();
		await keyring.recover();
		return this.#status(keyring);
	}

	async approve({ member }: { member: string }, { caller }: CallContext): Promise<KeyStatus> {
		const keyring = this.#opened();
		const head = this.#federation()?.chain?.head;
		// Among all members, or one that awaits a repair could collect approvals under another's name.
		const peer = head && peerNamed(rosterOf(head), member);
		if (peer === undefined || !keyring.view().waitingRepairs.some((one) => one.peer === peer))
			throw new AlthingError(
				"keys.no_repair",
				"no repair of this member's share is awaiting approval; `althing keys show` lists pending repairs",
			);
		await keyring.approveRepair(peer, actorOf(caller));
		return this.#status(keyring);
	}

	async reshare(...[wanted, context]: Parameters<KeyService["reshare"]>): Promise<{ requestId: string }> {
		const head = this.#federation()?.chain?.head;
		if (head === undefined) throw noFederation();
		if (this.#isKeyless) throw keyless();
		const { threshold, refreshDays, newKey } = wanted;
		if (threshold === undefined && refreshDays === undefined && !newKey) {
			throw new AlthingError(
				"keys.no_change",
				"specify a new threshold, a new renewal interval, or a new key; to renew the shares without other changes, run `althing keys refresh`",
			);
		}
		if (threshold !== undefined) requirePossible(head, threshold);
		const before = head.rules.thresholdKey;
		const generation = this.#keyring?.view().latest?.generation;
		if (newKey && generation === undefined)
			throw new AlthingError("keys.none", "there is no key to replace yet");
		const thresholdKey = {
			...before,
			...(threshold === undefined ? {} : { threshold }),
			...(refreshDays === undefined ? {} : { refreshDays }),
			...(newKey && generation !== undefined ? { generation: generation + 1 } : {}),
		};
		if (changedRules({ thresholdKey: before ?? {} }, { thresholdKey }).length === 0)
			throw new AlthingError("keys.no_change", "the charter already has these settings");
		const { requestId } = await this.#options.proposeRules({ ...head.rules, thresholdKey }, context);
		return { requestId };
	}

	get #isKeyless(): boolean {
		const rules = this.#joined?.chain?.head.rules;
		return rules !== undefined && isLarge(rules);
	}

	#opened(): Keyring {
		if (this.#isKeyless) throw keyless();
		if (this.#keyring === undefined) throw noFederation();
		return this.#keyring;
	}

	#status(keyring: Keyring): KeyStatus {
		const view = keyring.view();
		const { latest, making, convicted, waitingRepairs, conflict } = view;
		const chain = this.#joined?.chain;
		const organizations = this.#federation()?.organizations() ?? new Map<PeerId, string>();
		const nameOf = (peer: PeerId) => organizations.get(peer) ?? peer;
		return {
			key: latest === undefined ? null : this.#keyStatus(latest, view, nameOf),
			making:
				making === undefined
					? null
					: { epoch: making.epoch, newKey: !making.passesOn, threshold: making.threshold },
			renewal: chain === undefined ? null : pendingRenewal(view, chain, Date.now()),
			repairs: waitingRepairs.map(({ peer, sinceMs }) => ({
				peer,
				organization: nameOf(peer),
				since: new Date(sinceMs).toISOString(),
			})),
			conflict: conflict ?? null,
			convicted: convicted.map(({ peer, what, proof }) => ({
				peer,
				organization: nameOf(peer),
				what,
				proof: toHex(encodeCanonical(proof as never)),
			})),
		};
	}

	#keyStatus(
		{ keyset, generation, sinceMs }: NonNullable<KeyView["latest"]>,
		{ ready, lowestThreshold = keyset.threshold }: KeyView,
		nameOf: (peer: PeerId) => string,
	): NonNullable<KeyStatus["key"]> {
		const { epoch, charterVersion, threshold, holders } = keyset;
		const head = this.#federation()?.chain?.head as Charter;
		return {
			epoch,
			generation,
			charterVersion,
			threshold,
			...(lowestThreshold < threshold && { earlierThreshold: lowestThreshold }),
			holders: holders.map((peer) => ({
				peer,
				organization: nameOf(peer),
				self: peer === this.#options.self.peer,
				ready: ready.includes(peer),
			})),
			publicKeys: forEachPurpose((purpose) => toHex(publicKey(keyset, purpose))),
			since: new Date(sinceMs).toISOString(),
			refreshAt: new Date(sinceMs + refreshMs(head)).toISOString(),
		};
	}
}

function keyless(): AlthingError {
	return new AlthingError("keys.none", "a federation with maximumMembers above 256 has no threshold key");
}

function noFederation(): AlthingError {
	return new AlthingError(
		"federation.none",
		"this node is not a member of a federation, so it has no threshold key",
	);
}

function requirePossible(charter: Charter, threshold: number): void {
	const flaw = thresholdFlaw(charter, threshold);
	if (flaw !== undefined) throw new AlthingError("keys.bad_threshold", flaw.message, flaw.facts);
}
