/** Chooses the network on which `peer.test` runs: the node's own, or a temporary one for a ticket. */
import { randomBytes } from "node:crypto";
import { ticketKey } from "#protocols/federation/charter/ticket.ts";
import { parseTicket, type Ticket } from "#protocols/federation/index.ts";
import type { ReachReport } from "../../api/operations/reach.ts";
import type { Federation } from "../../federation/federation.ts";
import { MembershipView } from "../../federation/membershipView.ts";
import { createLibp2pNetwork } from "../../network/libp2p/index.ts";
import type { Connector } from "../../outbound/connector.ts";
import { SOFTWARE } from "../../version.ts";
import { inspectMachine } from "./machine.ts";
import { testNetwork } from "./reach.ts";

interface TestedNode {
	readonly federation: Pick<Federation, "network" | "chain" | "candidacy" | "isMember">;
	readonly organization: string;
	readonly identitySeed: Uint8Array;
	readonly connector: Connector;
	readonly nowMs: () => number;
}

const SILENT = { debug() {}, info() {}, warn() {} };

/**
 * Tests the connections to the members, or to the addresses of a ticket. Testing a ticket does not use it up, and stores
 * nothing. A ticket that has expired by this machine's clock is tested too, because that clock may be wrong.
 * @throws AlthingError `federation.bad_ticket`
 */
export async function testPeers(node: TestedNode, ticketText?: string): Promise<ReachReport> {
	const { network, isMember } = node.federation;
	const subject = { organization: node.organization, nowMs: node.nowMs, machine: inspectMachine() };
	const ticket = ticketText === undefined ? undefined : parseTicket(ticketText);
	if (network !== undefined && (ticket === undefined || isInUse(node.federation, ticket)))
		return testNetwork({ ...subject, network, isMember });
	if (ticket === undefined)
		return { connected: true, members: [], relays: [], inbound: { needed: false }, rules: [] };

	const membership = new MembershipView();
	membership.ticket = ticket;
	const temporary = await createLibp2pNetwork({
		// A relay may admit only this node's identity, but two networks at once must not share it.
		identitySeed: network === undefined ? node.identitySeed : randomBytes(32),
		federationId: ticket.federationId,
		federationName: ticket.federation,
		listen: [],
		bootstrap: [],
		connector: node.connector,
		membership,
		log: SILENT,
		softwareVersion: SOFTWARE,
		charterVersion: () => 0,
	});
	try {
		return await testNetwork({ ...subject, network: temporary, isMember: false });
	} finally {
		await temporary.stop();
	}
}

/** Whether the node has joined the ticket's federation, or has asked to with this ticket. */
function isInUse({ chain, candidacy }: TestedNode["federation"], ticket: Ticket): boolean {
	if (chain !== undefined) return chain.federationId === ticket.federationId;
	return candidacy?.ticket !== undefined && ticketKey(parseTicket(candidacy.ticket)) === ticketKey(ticket);
}
