/**
 * Tells the linked members which of this node's links are missing or relayed, and keeps what they tell. A report is a claim
 * about its sender's own links. It affects what a status says and who is asked to relay, and no decision. A member whose
 * links are all direct sends nothing.
 */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { MAX_MEMBERS } from "#protocols/federation/charter/rules.ts";
import { decodeMessageOf, peerId } from "#protocols/wire.ts";
import type { Network } from "../../network/port.ts";

export const LINKS_CHANNEL = "links";
/** A report is repeated this often, because its receiver forgets it whenever its own half of the link breaks. */
const REPEAT_MS = 30_000;
export const REPORT_LIFETIME_MS = 3 * REPEAT_MS;
const MAX_BYTES = 256 * MAX_MEMBERS;

export const reportSchema = z.object({
	missing: z.array(peerId).max(MAX_MEMBERS),
	relayed: z.array(z.object({ peer: peerId, via: peerId })).max(MAX_MEMBERS),
});

export type LinkReport = z.infer<typeof reportSchema>;

interface ReportsDeps {
	readonly network: Pick<Network, "send" | "onMessage">;
	readonly nowMs: () => number;
	readonly onReport: () => void;
	readonly onFault: (peer: PeerId, code: string) => void;
}

interface Received {
	readonly report: LinkReport;
	readonly atMs: number;
	/** The peers that its sender has most recently stopped reporting as missing. */
	readonly returned: { readonly peers: readonly PeerId[]; readonly atMs: number } | undefined;
}

export class LinkReports {
	readonly stop: () => void;
	readonly #deps: ReportsDeps;
	readonly #received = new Map<PeerId, Received>();
	/** What each member may still hold. Without `text`, it is not known to hold the last report. */
	readonly #sent = new Map<PeerId, { readonly text?: string; readonly atMs: number }>();

	constructor(deps: ReportsDeps) {
		this.#deps = deps;
		this.stop = deps.network.onMessage(LINKS_CHANNEL, (from, _, { body }) => this.#receive(from, body));
	}

	/** Returns a member's current report. The peers that it names need not be members. */
	of(peer: PeerId): LinkReport | undefined {
		const received = this.#received.get(peer);
		return received && this.#deps.nowMs() - received.atMs < REPORT_LIFETIME_MS ? received.report : undefined;
	}

	/** Returns the peers that a member reports as missing, and those that it has reached again within the given time. */
	listMissed(peer: PeerId, withinMs: number): PeerId[] {
		const returned = this.#received.get(peer)?.returned;
		const isRecent = returned !== undefined && this.#deps.nowMs() - returned.atMs < withinMs;
		return [...(this.of(peer)?.missing ?? []), ...(isRecent ? returned.peers : [])];
	}

	/** Drops the report of a member whose link is lost, and notes that it will need this node's again. */
	forget(peer: PeerId): void {
		this.#received.delete(peer);
		if (this.#sent.has(peer)) this.#sent.set(peer, { atMs: 0 });
	}

	/**
	 * Sends this node's report to those of these members that need it.
	 * @returns whether to call again soon, because there is something to report or to withdraw
	 */
	publish(report: LinkReport, members: readonly PeerId[]): boolean {
		const nowMs = this.#deps.nowMs();
		const isEmpty = report.missing.length + report.relayed.length === 0;
		const text = JSON.stringify(report);
		const body = encodeCanonical(report);
		let hasSent = false;
		for (const peer of members) {
			const last = this.#sent.get(peer);
			if (isEmpty ? last === undefined : last?.text === text && nowMs - last.atMs < REPEAT_MS) continue;
			hasSent = true;
			if (isEmpty) this.#sent.delete(peer);
			else this.#sent.set(peer, { text, atMs: nowMs });
			this.#deps.network
				.send(peer, LINKS_CHANNEL, { body }, { unhurried: true })
				.catch(() => this.#sent.set(peer, { atMs: 0 }));
		}
		return hasSent || !isEmpty;
	}

	#receive(from: PeerId, body: Uint8Array): void {
		let report: LinkReport;
		try {
			report = decodeMessageOf("federation", reportSchema, body, MAX_BYTES);
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.#deps.onFault(from, error.code);
			return;
		}
		const atMs = this.#deps.nowMs();
		const last = this.#received.get(from);
		const peers = [...new Set(last?.report.missing).difference(new Set(report.missing))];
		this.#received.set(from, { report, atMs, returned: peers.length > 0 ? { peers, atMs } : last?.returned });
		this.#deps.onReport();
	}
}
