/**
 * Evaluates job beacons with the federation's key. This node contributes its share only once it considers the
 * beacon due.
 */
import { EventEmitter, once } from "node:events";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import type { CurrentKey, HeldRequest, KeyUse, Verdict } from "#protocols/threshold/requests/index.ts";
import {
	type BeaconOccasion,
	beaconName,
	decodeOccasion,
	encodeOccasion,
	type JobBeacons,
} from "./jobBeacons.ts";
import type { RequestDriver } from "./requestDriver.ts";

export interface KeyBeaconsOptions {
	readonly federationId: string;
	readonly key: () => CurrentKey | undefined;
	readonly nowMs: () => number;
	/** Whether everything that the beacon could influence is already fixed. */
	readonly isDue: (occasion: BeaconOccasion) => boolean;
}

/** How long members may take to learn of a new key under load. */
const SETTLED_MS = 30_000;

export class KeyBeacons implements JobBeacons {
	readonly #options: KeyBeaconsOptions;
	/** When this node first learned of the current key. */
	#known: { readonly key: Uint8Array; readonly sinceMs: number } | undefined;
	readonly #driver: () => RequestDriver;
	/** The listener count is unlimited, because every job that waits for the key listens. */
	readonly #changes = new EventEmitter<{ key: [] }>().setMaxListeners(0);

	constructor(options: KeyBeaconsOptions, driver: () => RequestDriver) {
		this.#options = options;
		this.#driver = driver;
		// Treat a stored key as long known, so that a restart does not let leaders omit it again.
		this.#note(Number.NEGATIVE_INFINITY);
	}

	keyAmong(members: ReadonlySet<PeerId>): Uint8Array | undefined {
		const keyset = this.#options.key()?.keyset;
		if (keyset === undefined) return undefined;
		const holders = keyset.holders.filter((holder) => members.has(holder));
		return holders.length >= keyset.threshold ? publicKey(keyset, "beacon") : undefined;
	}

	get holding(): JobBeacons["holding"] {
		return this.#options.key()?.keyset;
	}

	/** Called when the key has a new epoch or is replaced. */
	keyChanged(): void {
		this.#note(this.#options.nowMs());
		this.#changes.emit("key");
	}

	#note(sinceMs: number): void {
		const keyset = this.#options.key()?.keyset;
		const key = keyset && publicKey(keyset, "beacon");
		if (key !== undefined && this.#known !== undefined && equalBytes(this.#known.key, key)) return;
		this.#known = key && { key, sinceMs };
	}

	get isSettled(): boolean {
		return this.#known !== undefined && this.#options.nowMs() - this.#known.sinceMs >= SETTLED_MS;
	}

	async draw(occasion: BeaconOccasion, key: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
		// A quorum can decide before this node learns of the key, if the node has just joined or was restored
		// from a backup.
		while (this.#options.key() === undefined)
			await once(this.#changes, "key", { signal }).catch(() => signal.throwIfAborted());
		const name = beaconName(this.#options.federationId, occasion);
		const use: KeyUse = { kind: "value", name, occasion: encodeOccasion(occasion) };
		const driver = this.#driver();
		// Other members may have asked before the beacon was due here.
		driver.reconsider(use);
		this.#require(key);
		const beacon = await driver.ask(use, signal);
		this.#require(key);
		return beacon;
	}

	/** Allows a beacon only once it is due. An early value could be used to choose who is included in a sum. */
	judge({ use }: HeldRequest): Verdict {
		const occasion = use.kind === "value" ? decodeOccasion(use.occasion) : undefined;
		const isNamed =
			occasion !== undefined &&
			use.kind === "value" &&
			equalBytes(use.name, beaconName(this.#options.federationId, occasion));
		if (!isNamed)
			return {
				kind: "refuse",
				code: "threshold.unknown_use",
				reason: "the requested value is not a job's beacon",
			};
		return { kind: this.#options.isDue(occasion) ? "allow" : "later" };
	}

	#require(key: Uint8Array): void {
		const keyset = this.#options.key()?.keyset;
		if (keyset !== undefined && equalBytes(publicKey(keyset, "beacon"), key)) return;
		const message = "The federation's key has been replaced since this beacon was scheduled.";
		throw new AlthingError("keys.other_key", message);
	}
}
