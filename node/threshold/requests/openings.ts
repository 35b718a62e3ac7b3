/**
 * Threshold decryption of files encrypted to the federation: this organization's requests, and its decisions
 * on other members' requests. Each approval is persisted before the decryption share is sent.
 */
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, messageOf } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { publicKey } from "#crypto/threshold/keyset.ts";
import {
	type CurrentKey,
	type HeldRequest,
	type KeyUse,
	type RequestProgress,
	useIdOf,
	type Verdict,
} from "#protocols/threshold/requests/index.ts";
import type { JsonObject } from "../../api/common.ts";
import type {
	OpeningRequest,
	OpeningView,
	SealedHeadingParameters,
} from "../../api/federation/decryption.ts";
import { readDescription, type SealedDescription } from "../encryptedFile.ts";
import { requestIdOf } from "./openingRequestId.ts";
import { noKey, type RequestDriver } from "./requestDriver.ts";
import type { UseLog } from "./useLog.ts";

export interface OpeningsOptions {
	readonly self: PeerId;
	readonly federationId: string;
	readonly key: () => CurrentKey | undefined;
	/** Whether this organization approves members' decryption requests automatically. */
	readonly autoApprove: boolean;
	readonly uses: UseLog;
	readonly organizationOf: (peer: PeerId) => string;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
}

type OpeningUse = Extract<KeyUse, { kind: "opening" }>;

interface Own {
	readonly description: SealedDescription;
	readonly by: string;
	readonly stop: AbortController;
	progress: RequestProgress | undefined;
	state: OpeningView["state"];
	reason?: string;
	key?: Uint8Array;
}

/** How long a recovered file key stays available. Requesting it again later needs no new approvals. */
const KEPT_MS = 600_000;

export class Openings {
	readonly #options: OpeningsOptions;
	readonly #own = new Map<string, Own>();
	#driver: RequestDriver | undefined;

	constructor(options: OpeningsOptions) {
		this.#options = options;
	}

	start(driver: RequestDriver): void {
		this.#driver = driver;
	}

	stop(): void {
		for (const { stop, key } of this.#own.values()) {
			stop.abort(new AlthingError("lifecycle.stopping", "The node is stopping."));
			key?.fill(0);
		}
		this.#own.clear();
	}

	/**
	 * Requests the decryption of a file, or returns the progress of an existing request.
	 * @param heading set `again` to retry a refused request
	 * @param by the caller's actor
	 * @throws AlthingError `keys.none`; `seal.unreadable`, `seal.other_federation`
	 */
	request(heading: SealedHeadingParameters, by: string): OpeningView {
		const use = useOf(heading);
		const description = readDescription(use.description);
		const key = this.#options.key();
		if (key === undefined) throw noKey();
		if (description.federationId !== this.#options.federationId) {
			const message =
				"This file was encrypted to another federation. Only that federation's members can decrypt it.";
			throw new AlthingError("seal.other_federation", message, { federation: description.federationId });
		}
		if (description.key !== toHex(publicKey(key.keyset, "sealing"))) {
			const message =
				"This file was encrypted to an earlier key of this federation. The charter has replaced that key, so the file cannot be decrypted.";
			throw new AlthingError("seal.other_key", message, { key: description.key });
		}
		const id = toHex(useIdOf(use));
		const known = this.#own.get(id);
		if (known === undefined || (known.state === "refused" && heading.again))
			this.#ask(id, use, description, by);
		return this.#viewOf(id, true);
	}

	/** @throws AlthingError `opening.not_found` */
	withdraw(prefix: string): OpeningView {
		const id = this.#found([...this.#own.keys()], prefix);
		const view = this.#viewOf(id, false);
		const own = this.#own.get(id);
		this.#own.delete(id);
		own?.stop.abort(new AlthingError("opening.withdrawn", "The decryption request was withdrawn."));
		own?.key?.fill(0);
		return view;
	}

	/** Lists this organization's requests, and those awaiting its approval. */
	list(): { readonly own: OpeningView[]; readonly waiting: OpeningRequest[] } {
		return {
			own: [...this.#own.keys()].map((id) => this.#viewOf(id, false)),
			waiting: this.#held().map((held) => this.#requestOf(held)),
		};
	}

	/** @throws AlthingError `opening.not_found` */
	async approve(prefix: string, by: string): Promise<OpeningRequest> {
		const held = this.#heldBy(prefix);
		await this.#note(held, by);
		this.#driver?.judge(held.asker, held.id, { kind: "allow" });
		return this.#requestOf(held);
	}

	/** @throws AlthingError `opening.not_found` */
	reject(prefix: string, reason: string): OpeningRequest {
		const held = this.#heldBy(prefix);
		this.#driver?.judge(held.asker, held.id, { kind: "refuse", code: "opening.rejected", reason });
		return this.#requestOf(held);
	}

	/** Applies this organization's policy to a member's request. */
	async judge(held: HeldRequest): Promise<Verdict> {
		const { asker, id, use } = held;
		if (use.kind !== "opening")
			return { kind: "refuse", code: "threshold.unknown_use", reason: "this is not a decryption request" };
		try {
			readDescription(use.description);
		} catch (error) {
			const reason = messageOf(error);
			return { kind: "refuse", code: "seal.unreadable", reason };
		}
		const own = asker === this.#options.self ? this.#own.get(id) : undefined;
		const isAgreed = await this.#options.uses.has(asker, id);
		if (isAgreed || own !== undefined || this.#options.autoApprove) {
			if (!isAgreed) await this.#note(held, own?.by);
			return { kind: "allow" };
		}
		return { kind: "ask" };
	}

	/** Publishes an event for a request that needs an operator's decision. */
	announce(held: HeldRequest): void {
		const request = this.#requestOf(held);
		const files = request.files.map(({ name }) => name).join(", ");
		const message = `${request.organization} asks to decrypt ${files}: \`althing decryption approve ${requestIdOf(held).slice(0, 12)}\``;
		this.#options.publish({ type: "opening.asked", data: { message, ...request } });
	}

	#ask(id: string, use: OpeningUse, description: SealedDescription, by: string): void {
		const own: Own = { description, by, stop: new AbortController(), progress: undefined, state: "waiting" };
		this.#own.set(id, own);
		const told = (progress: RequestProgress) => {
			own.progress = progress;
			this.#tell(id);
		};
		const ended = (state: Own["state"], change: Pick<Own, "reason" | "key">) => {
			if (this.#own.get(id) !== own) return;
			Object.assign(own, change, { state });
			this.#tell(id);
		};
		this.#driver?.ask(use, own.stop.signal, told).then(
			(key) => {
				ended("open", { key });
				setTimeout(() => this.#forget(id, own), KEPT_MS).unref();
			},
			(error: unknown) => ended("refused", { reason: messageOf(error) }),
		);
	}

	#forget(id: string, own: Own): void {
		own.key?.fill(0);
		if (this.#own.get(id) === own) this.#own.delete(id);
	}

	#tell(id: string): void {
		const view = this.#viewOf(id, false);
		const files = view.files.map(({ name }) => name).join(", ");
		const message =
			view.state === "waiting"
				? `${view.agreed.length} of ${view.needed} organizations agree to decrypt ${files}`
				: view.state === "open"
					? `${view.agreed.length} organizations have decrypted ${files}`
					: `${files} was not decrypted: ${view.reason}`;
		this.#options.publish({ type: "opening.progress", data: { message, ...view } });
	}

	async #note({ asker, id, use }: HeldRequest, by: string | undefined): Promise<void> {
		const { files } = readDescription((use as OpeningUse).description);
		const subject = files.map(({ name }) => name).join(", ");
		await this.#options.uses.note({ at: new Date().toISOString(), kind: "opening", id, asker, subject }, by);
	}

	#held(): HeldRequest[] {
		return (this.#driver?.waiting() ?? []).filter(({ use }) => use.kind === "opening");
	}

	#heldBy(prefix: string): HeldRequest {
		const held = this.#held();
		const id = this.#found(
			held.flatMap((one) => [one.id, requestIdOf(one)]),
			prefix,
		);
		return held.find((one) => one.id === id || requestIdOf(one) === id) as HeldRequest;
	}

	/** Resolves an id prefix, and rejects an ambiguous one. */
	#found(ids: readonly string[], prefix: string): string {
		const [found, another] = ids.filter((id) => id.startsWith(prefix));
		if (found !== undefined && another === undefined) return found;
		const why = found === undefined ? "no decryption request" : "several decryption requests";
		throw new AlthingError(
			"opening.not_found",
			`${why[0]?.toUpperCase()}${why.slice(1)} begin${found === undefined ? "s" : ""} with ${prefix}; \`althing decryption ls\` lists them.`,
			{ request: prefix },
		);
	}

	#requestOf({ asker, id, use }: HeldRequest): OpeningRequest {
		const { files, sealedAt, note } = readDescription((use as OpeningUse).description);
		return {
			id,
			asker,
			organization: this.#options.organizationOf(asker),
			files,
			sealedAt,
			...(note === undefined ? {} : { note }),
		};
	}

	#viewOf(id: string, withKey: boolean): OpeningView {
		const { description, progress, state, reason, key } = this.#own.get(id) as Own;
		const { files, sealedAt, note } = description;
		const named = (peer: PeerId) => ({ peer, organization: this.#options.organizationOf(peer) });
		return {
			id,
			files,
			sealedAt,
			...(note === undefined ? {} : { note }),
			state,
			...(reason === undefined ? {} : { reason }),
			needed: progress?.needed ?? this.#options.key()?.keyset.threshold ?? 0,
			agreed: (progress?.answered ?? []).map(named),
			waiting: (progress?.waiting ?? []).map(named),
			refused: (progress?.refused ?? []).map(({ peer, reason: why }) => ({ ...named(peer), reason: why })),
			...(withKey && key !== undefined ? { key: toHex(key) } : {}),
		};
	}
}

function useOf({ description, capsule }: SealedHeadingParameters): OpeningUse {
	const { element, second, proof } = capsule;
	return {
		kind: "opening",
		description: fromHex(description),
		capsule: { element: fromHex(element), second: fromHex(second), proof: fromHex(proof) },
	};
}
