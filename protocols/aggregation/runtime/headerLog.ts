/** Detects equivocation: a coordinator that signs two different rosters, share sets or proposals. */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "../../contract.ts";
import type { Header } from "../wire/messages.ts";
import { canonical, isAuthentic } from "../wire/statements.ts";
import type { Outbox } from "./outbox.ts";

export class HeaderLog {
	readonly #seen = new Map<string, Header>();
	readonly #blamed = new Set<PeerId>();

	/**
	 * Records a header of this session. Two conflicting headers are a transferable proof, which is reported
	 * once.
	 * @returns false if the signature is invalid or the header contradicts an earlier one
	 */
	note(header: Header, sidPre: Uint8Array, members: readonly PeerId[], out: Outbox): boolean {
		if (header.kind !== "shareSet" && !equalBytes(header.sidPre, sidPre)) return false;
		if (!members.includes(header.author) || !isAuthentic(header)) return false;
		const about = header.kind === "shareSet" ? toHex(header.sid) : "";
		const key = `${header.kind} ${header.author} ${about}`;
		const first = this.#seen.get(key);
		if (first === undefined) {
			// Bounds the memory that a flood of signed headers can use.
			if (this.#seen.size < 3 * members.length) this.#seen.set(key, header);
			return true;
		}
		if (equalBytes(canonical(first), canonical(header))) return true;
		if (!this.#blamed.has(header.author)) {
			this.#blamed.add(header.author);
			out.fault(
				header.author,
				"equivocation",
				`${header.author} signed two different ${header.kind} statements in one session.`,
				[canonical(first), canonical(header)],
			);
		}
		return false;
	}
}
