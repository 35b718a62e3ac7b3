/**
 * Invitation tickets. A member signs a ticket that lets one organization ask to join once, before an expiry
 * date. Admission still requires a quorum (membership.ts).
 */
import { multiaddr } from "@multiformats/multiaddr";
import { z } from "zod";
import { decodeCanonical, encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { isPeerId, type PeerId, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { bytes, peerId, signatureBytes } from "../../wire.ts";
import { addresses, federationIdText, federationName, organizationName } from "./declaration.ts";

const TICKET_PREFIX = "althing1:";
const DOMAIN = "althing/ticket/1";
/** The maximum length of text that is parsed, far above that of a ticket with four addresses. */
const MAX_TEXT = 8192;

export const ticketSchema = z.strictObject({
	federation: federationName,
	federationId: federationIdText,
	inviter: peerId,
	/** The only organization that may use the ticket. */
	organization: organizationName,
	/** A random id. A ticket is used up once its id is in the chain. */
	id: bytes(16),
	expiresAt: z.iso.datetime(),
	/** The addresses at which members can be reached. There is at least one. */
	addresses: addresses.min(1),
	/** Has no effect. Stored charters hold signed tickets with this key. */
	large: z.literal(true).optional(),
	signature: signatureBytes,
});

export type Ticket = z.infer<typeof ticketSchema>;

/**
 * Makes and signs a ticket.
 * @throws AlthingError `federation.bad_ticket` when a field is not acceptable
 */
export function issueTicket(
	inviter: SigningKey,
	content: Omit<Ticket, "inviter" | "id" | "signature">,
	random: (length: number) => Uint8Array,
): Ticket {
	const unsigned = { ...content, inviter: inviter.peer, id: Uint8Array.from(random(16)) };
	const parsed = ticketSchema.safeParse({ ...unsigned, signature: inviter.sign(signedBytes(unsigned)) });
	if (!parsed.success) throw badTicket(issueText(parsed.error));
	return parsed.data;
}

/** Whether the inviter signed the ticket. The chain checks that the inviter is a member. */
export function verifyTicket(ticket: Ticket): boolean {
	const { signature, ...unsigned } = ticket;
	return verifySignature(ticket.inviter, signedBytes(unsigned), signature);
}

/**
 * Checks that an organization can ask to join with a ticket at a Unix time.
 * @throws AlthingError `federation.ticket_expired` | `federation.bad_ticket`
 */
export function requireUsable(ticket: Ticket, organization: string, unixMs: number): void {
	if (Date.parse(ticket.expiresAt) < unixMs) {
		throw new AlthingError(
			"federation.ticket_expired",
			`This ticket expired at ${ticket.expiresAt}; ask for a new one.`,
		);
	}
	if (!verifyTicket(ticket) || ticket.organization !== organization) {
		throw new AlthingError(
			"federation.bad_ticket",
			`This ticket is for "${ticket.organization}", not for "${organization}".`,
		);
	}
}

/** Key of a ticket in the set of used ones. */
export function ticketKey(ticket: Ticket): string {
	return toHex(ticket.id);
}

/** Formats a ticket for sharing: `althing1:` followed by base64url. */
export function formatTicket(ticket: Ticket): string {
	return TICKET_PREFIX + Buffer.from(encodeCanonical(ticket)).toString("base64url");
}

/**
 * Returns the text after a ticket's prefix, without whitespace.
 * @param hint a sentence to add to the error, without its final period
 * @throws AlthingError `federation.bad_ticket` if the prefix is missing
 */
export function extractTicketBody(text: string, hint?: string): string {
	const compact = text.replace(/\s+/g, "");
	if (compact.startsWith(TICKET_PREFIX)) return compact.slice(TICKET_PREFIX.length);
	throw badTicket(`it does not begin with "${TICKET_PREFIX}"${hint === undefined ? "" : `. ${hint}`}`);
}

/**
 * Parses a ticket, ignoring surrounding whitespace and line breaks.
 * @throws AlthingError `federation.bad_ticket` with the reason
 */
export function parseTicket(text: string): Ticket {
	if (text.length > MAX_TEXT) throw badTicket("it is too long");
	const body = extractTicketBody(text);
	const raw = Uint8Array.from(Buffer.from(body, "base64url"));
	if (body === "" || Buffer.from(raw).toString("base64url") !== body) {
		throw badTicket("it is cut off or contains invalid characters");
	}
	let decoded: unknown;
	try {
		decoded = decodeCanonical(raw, MAX_TEXT);
	} catch (cause) {
		throw badTicket("it is incomplete or was changed; copy the whole ticket again", cause);
	}
	const parsed = ticketSchema.safeParse(decoded);
	if (!parsed.success)
		throw badTicket(`${issueText(parsed.error)}. If a newer release made it, upgrade this node`);
	if (!verifyTicket(parsed.data)) throw badTicket("its signature does not match; it was changed or forged");
	return parsed.data;
}

/** Returns the peers that a candidate contacts: the inviter and the peer at the end of each address, but no relay. */
export function peersOf(ticket: Ticket): PeerId[] {
	const named = ticket.addresses.flatMap((address) =>
		multiaddr(address)
			.getComponents()
			.slice(-1)
			.filter(({ name }) => name === "p2p")
			.map(({ value }) => value ?? ""),
	);
	return [...new Set([ticket.inviter, ...named.filter(isPeerId)])];
}

function signedBytes(unsigned: Omit<Ticket, "signature">): Uint8Array {
	return encodeCanonical([DOMAIN, unsigned]);
}

function issueText(error: z.ZodError): string {
	const issue = error.issues[0];
	return `${issue?.path.join(".") || "ticket"}: ${issue?.message}`;
}

function badTicket(why: string, cause?: unknown): AlthingError {
	return new AlthingError("federation.bad_ticket", `This is not a usable ticket: ${why}.`, {}, { cause });
}
