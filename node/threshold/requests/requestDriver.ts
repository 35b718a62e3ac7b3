/**
 * Runs the key request protocol over the federation's network, and returns the result of each local request
 * to its caller.
 */

import { addAbortListener } from "node:events";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Effects } from "#protocols/contract.ts";
import {
	type CurrentKey,
	decodeKeyRequestMessage,
	encodeKeyRequestMessage,
	type HeldRequest,
	type KeyRequestMessage,
	KeyRequests,
	type KeyUse,
	type RequestOutput,
	type RequestProgress,
	type Verdict,
} from "#protocols/threshold/requests/index.ts";
import type { Logger } from "../../logging/logger.ts";
import { MachineDriver } from "../../machineDriver.ts";
import type { Network } from "../../network/port.ts";

const CHANNEL = "key-requests";

export interface RequestDriverOptions {
	readonly self: SigningKey;
	readonly network: Pick<Network, "send" | "onMessage"> & {
		reportFault?(peer: PeerId, code: string): void;
	};
	/** Returns the key's current epoch, with this node's share. */
	readonly key: () => CurrentKey | undefined;
	/** Returns this organization's verdict on a request. An approval must be persisted before this resolves. */
	readonly judge: (request: HeldRequest) => Promise<Verdict>;
	readonly onSigned: (statement: Uint8Array, signature: Uint8Array) => Promise<void>;
	/** Called when a request needs an operator's decision; see {@link RequestDriver.waiting}. */
	readonly onAsked: (request: HeldRequest) => void;
	/** Called when a request that awaited an operator is withdrawn. */
	readonly onWithdrawn: (asker: PeerId, id: string) => void;
	readonly onFault: (fault: { peer: PeerId; code: string; message: string; proof: boolean }) => void;
	readonly log: Logger;
	readonly nowMs: () => number;
	readonly onError: (error: unknown) => void;
}

interface Waiting {
	readonly done: PromiseWithResolvers<Uint8Array>;
	readonly onProgress: (progress: RequestProgress) => void;
}

export class RequestDriver {
	readonly #options: RequestDriverOptions;
	readonly #machine: KeyRequests;
	readonly #driver: MachineDriver<KeyRequestMessage, never, never, RequestOutput, never>;
	readonly #waiting = new Map<string, Waiting>();
	readonly #unsubscribe: () => void;
	/** The key state last passed to the machine: the epoch, and whether this node has a share. */
	#keyName: string | undefined;

	constructor(options: RequestDriverOptions) {
		const { self, network, log, onError, nowMs } = options;
		this.#options = options;
		this.#machine = new KeyRequests({ self, random: randomBytes });
		this.#driver = new MachineDriver(this.#machine, {
			persist: () => Promise.reject(new Error("key requests have no write-ahead records")),
			send: (to, message) =>
				network.send(to, CHANNEL, { body: encodeKeyRequestMessage(message) }, { unhurried: true }),
			execute: () => Promise.reject(new Error("key requests have no work")),
			onOutput: (output) => this.#onOutput(output),
			onFault: (fault) => {
				if (!fault.proof) network.reportFault?.(fault.peer, fault.code);
				log.warn({ peer: fault.peer, code: fault.code }, fault.message);
				options.onFault(fault);
			},
			onError,
			survivesErrors: true,
			onUndelivered: (to, error) => log.debug({ peer: to, err: error }, "key request not delivered"),
			nowMs,
		});
		this.#unsubscribe = network.onMessage(CHANNEL, (from, _channel, { body }) => {
			let message: KeyRequestMessage;
			try {
				message = decodeKeyRequestMessage(body);
			} catch (error) {
				log.warn({ peer: from, err: error }, "a key request was dropped");
				network.reportFault?.(from, "threshold.malformed");
				return;
			}
			this.keyChanged();
			this.#step(() => this.#machine.receive(from, message));
		});
		this.keyChanged();
	}

	/** Handles a change in the key's epoch or in this node's share. */
	keyChanged(): void {
		const key = this.#options.key();
		const name = key && `${key.keyset.epoch} ${key.share !== undefined}`;
		if (name === this.#keyName) return;
		this.#keyName = name;
		this.#step(() => this.#machine.setKey(key));
	}

	/**
	 * Requests an operation from t holders, and returns its result.
	 * @param signal withdraws the request
	 * @throws AlthingError `keys.none` if the federation has no key; `threshold.refused` if too many holders
	 *   refuse
	 */
	async ask(
		use: KeyUse,
		signal: AbortSignal,
		onProgress: (progress: RequestProgress) => void = () => undefined,
	): Promise<Uint8Array> {
		if (this.#options.key() === undefined) throw noKey();
		// The key may have arrived before its change notification.
		this.keyChanged();
		signal.throwIfAborted();
		let id = "";
		this.#step(() => {
			const request = this.#machine.request(use);
			id = request.id;
			const done = this.#waiting.get(id)?.done ?? Promise.withResolvers<Uint8Array>();
			this.#waiting.set(id, { done, onProgress });
			return request.effects;
		});
		using _listening = addAbortListener(signal, () => this.#end(id)?.done.reject(signal.reason));
		return await (this.#waiting.get(id) as Waiting).done.promise;
	}

	/** Returns the requests that await an operator's decision. */
	waiting(): HeldRequest[] {
		return this.#machine.waiting();
	}

	judge(asker: PeerId, id: string, verdict: Verdict): void {
		this.#step(() => this.#machine.judge(asker, id, verdict));
	}

	/** Reevaluates deferred requests; see {@link KeyRequests.reconsider}. */
	reconsider(use: KeyUse): void {
		this.#step(() => this.#machine.reconsider(use));
	}

	tell(members: readonly PeerId[], statement: Uint8Array, signature: Uint8Array): void {
		this.#step(() => this.#machine.tell(members, statement, signature));
	}

	async stop(): Promise<void> {
		this.#unsubscribe();
		for (const { done } of this.#waiting.values()) {
			done.promise.catch(() => undefined);
			done.reject(new AlthingError("lifecycle.stopping", "The node is stopping."));
		}
		this.#waiting.clear();
		await this.#driver.stop();
	}

	#end(id: string): Waiting | undefined {
		const waiting = this.#waiting.get(id);
		this.#waiting.delete(id);
		this.#step(() => this.#machine.withdraw(id));
		return waiting;
	}

	#step(input: () => Effects<KeyRequestMessage, never, RequestOutput, never>): void {
		this.#driver.step(input);
	}

	async #onOutput(output: RequestOutput): Promise<void> {
		switch (output.kind) {
			case "asked": {
				// Not awaited, because a slow verdict must not block other requests.
				const { asker, id } = output;
				this.#options
					.judge(output)
					.then((verdict) => {
						this.judge(asker, id, verdict);
						if (verdict.kind === "ask") this.#options.onAsked(output);
					})
					.catch(this.#options.onError);
				return;
			}
			case "withdrawn":
				this.#options.onWithdrawn(output.asker, output.id);
				return;
			case "progress":
				this.#waiting.get(output.progress.id)?.onProgress(output.progress);
				return;
			case "done": {
				const waiting = this.#waiting.get(output.id);
				this.#waiting.delete(output.id);
				waiting?.done.resolve(output.result);
				return;
			}
			case "refused": {
				const { id, refused, needed } = output.progress;
				const [first] = refused;
				const why = first === undefined ? "" : `: ${first.reason}`;
				const message = `Too many holders of the federation's key refused or failed (${needed} are needed)${why}`;
				this.#end(id)?.done.reject(new AlthingError("threshold.refused", message, { refused }));
				return;
			}
			case "signed":
				await this.#options.onSigned(output.statement, output.signature);
		}
	}
}

export function noKey(): AlthingError {
	return new AlthingError(
		"keys.none",
		"The federation has no key yet. The key is generated once the charter has enough members and most of them are online, unless maximumMembers is above 256.",
	);
}
