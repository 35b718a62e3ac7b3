/** The helper's side of share repair. */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Commitments, Keyset, SecretValues } from "../../crypto/threshold/keyset.ts";
import {
	addPieces,
	isPiece,
	isSplitOf,
	type SplitShare,
	splitForRepair,
} from "../../crypto/threshold/repair.ts";
import { indexOf, type KnownEpoch, packCommitments, unpackCommitments } from "./epoch.ts";
import type { KeyMessage, Repair } from "./messages.ts";
import type { Out } from "./outputs.ts";
import { heardOf, REPEAT_MS, repairId } from "./shareRepair.ts";

type PieceMessage = Extract<KeyMessage, { kind: "piece" }>;

/** How long helpers wait for each other's pieces. */
const PIECES_MS = 4000;
/**
 * The minimum interval between a holder's repair attempts, each of which costs every helper a few
 * milliseconds.
 */
const HELP_AGAIN_MS = 2000;
/** The maximum number of repairs that a helper tracks at a time. */
const MAX_OPEN = 64;

interface Help {
	readonly repair: Repair;
	readonly sinceMs: number;
	/** Undefined until the holder's own request arrives. Another helper's piece may come first. */
	split: SplitShare | undefined;
	saidMs: number;
	readonly pieces: Map<number, { readonly commitments: Commitments; readonly piece: SecretValues }>;
}

export class RepairHelp {
	readonly #self: PeerId;
	readonly #open = new Map<string, Help>();
	readonly #helpedAtMs = new Map<PeerId, number>();

	constructor(self: PeerId) {
		this.#self = self;
	}

	get isOpen(): boolean {
		return this.#open.size > 0;
	}

	/** Only a holder's own share is repaired, and sent to that holder alone. */
	receiveRepair(
		from: PeerId,
		repair: Repair,
		{ keyset, hash }: KnownEpoch,
		share: SecretValues,
		out: Out,
		nowMs: number,
	): void {
		const own = indexOf(keyset, this.#self);
		if (!isRepairOf(keyset, hash, repair, own)) return;
		if (indexOf(keyset, from) !== repair.lost) return;
		const help = this.#help(repair, nowMs);
		if (help === undefined || nowMs - help.saidMs < REPEAT_MS / 2) return;
		if (help.split === undefined) {
			if (nowMs - (this.#helpedAtMs.get(from) ?? Number.NEGATIVE_INFINITY) < HELP_AGAIN_MS) return;
			this.#helpedAtMs.set(from, nowMs);
			help.split = splitForRepair(repair.lost, repair.helpers, own, share);
		}
		help.saidMs = nowMs;
		const { pieces, commitments } = help.split;
		const packed = packCommitments(commitments);
		for (const [place, index] of repair.helpers.entries()) {
			const piece = pieces[place] as SecretValues;
			if (index === own) help.pieces.set(own, { commitments, piece });
			else
				out.send(keyset.holders[index - 1] as PeerId, { kind: "piece", repair, commitments: packed, piece });
		}
		this.#answer(help, keyset, out);
	}

	receivePiece(
		from: PeerId,
		message: PieceMessage,
		{ keyset, hash }: KnownEpoch,
		out: Out,
		nowMs: number,
	): void {
		const { repair, piece } = message;
		const own = indexOf(keyset, this.#self);
		const sender = indexOf(keyset, from);
		// Skip a duplicate, which was already verified.
		if (this.#open.get(toHex(repairId(repair)))?.pieces.has(sender)) return;
		if (!isRepairOf(keyset, hash, repair, own) || !repair.helpers.includes(sender) || sender === own) return;
		const commitments = unpackCommitments(message.commitments);
		const isRight =
			isSplitOf(keyset, repair.lost, repair.helpers, sender, commitments) &&
			isPiece(commitments, repair.helpers.indexOf(own), piece);
		if (!isRight) {
			const fault = `${from} sent a repair piece that does not match its own share.`;
			out.fault({ peer: from, code: "keys.wrong_piece", message: fault, proof: false });
			return;
		}
		const help = this.#help(repair, nowMs);
		help?.pieces.set(sender, { commitments, piece });
		if (help !== undefined) this.#answer(help, keyset, out);
	}

	/** Expires repairs, and reports missing pieces to their holders. */
	tick({ keyset }: KnownEpoch, out: Out, nowMs: number): void {
		for (const [id, help] of this.#open) {
			if (nowMs - help.sinceMs < PIECES_MS) continue;
			this.#open.delete(id);
			const helpers = help.repair.helpers.filter((index) => !help.pieces.has(index));
			const holder = keyset.holders[help.repair.lost - 1];
			if (help.split !== undefined && helpers.length > 0 && holder !== undefined)
				out.send(holder, { kind: "missing", repair: repairId(help.repair), helpers });
		}
	}

	/** Drops all repairs when a new epoch starts. */
	clear(): void {
		this.#open.clear();
	}

	#help(repair: Repair, nowMs: number): Help | undefined {
		const id = toHex(repairId(repair));
		const known = this.#open.get(id);
		if (known !== undefined) return known;
		if (this.#open.size >= MAX_OPEN) {
			// Evict an unrequested repair, so that unsolicited pieces cannot block real ones.
			const unasked = [...this.#open].find(([, { split }]) => split === undefined);
			if (unasked === undefined) return undefined;
			this.#open.delete(unasked[0]);
		}
		const help: Help = {
			repair,
			sinceMs: nowMs,
			split: undefined,
			saidMs: Number.NEGATIVE_INFINITY,
			pieces: new Map(),
		};
		this.#open.set(id, help);
		return help;
	}

	#answer(help: Help, keyset: Keyset, out: Out): void {
		const { repair, pieces } = help;
		if (help.split === undefined || pieces.size < repair.helpers.length) return;
		const all = repair.helpers.map((index) => pieces.get(index));
		const own = pieces.get(indexOf(keyset, this.#self));
		if (own === undefined || !all.every((one) => one !== undefined)) return;
		const id = repairId(repair);
		out.send(keyset.holders[repair.lost - 1] as PeerId, {
			kind: "pieces",
			repair: id,
			sum: addPieces(all.map(({ piece }) => piece)),
			commitments: packCommitments(own.commitments),
			heard: heardOf(all.map(({ commitments }) => commitments)),
		});
	}
}

/** Whether this is a well-formed repair for this epoch, with t helpers that include `own`. */
function isRepairOf(keyset: Keyset, hash: Uint8Array, repair: Repair, own: number): boolean {
	const { helpers, lost } = repair;
	return (
		equalBytes(repair.epoch, hash) &&
		helpers.length === keyset.threshold &&
		helpers.every((index, i) => index <= keyset.holders.length && index > (helpers[i - 1] ?? 0)) &&
		helpers.includes(own) &&
		!helpers.includes(lost) &&
		lost <= keyset.holders.length
	);
}
