/** Who may connect to a member over real sockets, and what a node says when nobody answers. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { freePort } from "../../node/network/freePort.ts";
import {
	formatTicket,
	issueTicket,
	parseTicket,
	type Ticket,
} from "../../protocols/federation/charter/ticket.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

let fleet: Fleet;
let founder: FleetNode;
let other: FleetNode;

beforeAll(async () => {
	fleet = await Fleet.start(2);
	[founder, other] = [fleet.node(0), fleet.node(1)];
	await founder.call("federation.create", { name: "fleet" });
});

afterAll(() => fleet?.end());

/** Issues a ticket like `model` under the inviter's key, with changes that `federation invite` would not make. */
async function forged(inviter: FleetNode, model: string, changes: Partial<Ticket>): Promise<string> {
	const { identitySeed } = await openKeystore({ directory: inviter.directory, passphrase: fleet.passphrase });
	const { federation, federationId, organization, addresses, expiresAt } = parseTicket(model);
	const content = { federation, federationId, organization, addresses, expiresAt, ...changes };
	return formatTicket(issueTicket(signingKeyFromSeed(identitySeed), content, randomBytes));
}

it("says that a request reached nobody, at which address and why", async () => {
	const good = (await founder.call("federation.invite", { organization: other.organization })).ticket;
	const althing = (...args: string[]) => runCli(["--data-dir", other.directory, ...args]);
	const address = `/ip4/127.0.0.1/tcp/${await freePort()}`;
	const ticket = await forged(founder, good, { addresses: [address] });
	const said = `the TCP step failed at ${address}: the connection was refused`;
	const [joined] = await Promise.all([
		althing("federation", "join", ticket, "--wait", "1"),
		other.untilLogged(({ msg }) => msg?.includes(said) === true),
	]);
	expect(joined).toMatchObject({ code: 1, stderr: expect.stringMatching(/no member has .* retries/) });
	const [shown, doctor, peers] = await Promise.all([
		althing("federation", "show"),
		althing("doctor"),
		althing("peers"),
	]);
	expect([shown.code, doctor.code]).toEqual([5, 1]);
	for (const text of [shown.stderr, doctor.stdout, peers.stdout]) {
		expect(text).toContain(said);
		expect(text).not.toContain("approval");
	}
});

it("replaces that request by one with a good ticket", async () => {
	await fleet.join(founder, other);
	await fleet.connected([founder, other]);
});

it("keeps a node of another federation out, which learns nothing", async () => {
	const bootstrap = [`/ip4/127.0.0.1/tcp/${founder.port}/p2p/${founder.peer}`];
	const outsider = await fleet.add({ network: { bootstrap } });
	await outsider.start();
	await outsider.call("federation.create", { name: "elsewhere" });
	const { healthy, checks } = await outsider.call("node.doctor", {});
	expect(healthy).toBe(true);
	expect(checks.find(({ name }) => name === "peers")?.detail).toContain("all 0 other members");
	const seen = await outsider.call("peer.list", {});
	expect(seen.peers.filter(({ connected }) => connected)).toEqual([]);
	const ours = await founder.call("peer.list", {});
	expect(ours.peers.filter(({ connected }) => connected).map(({ peer }) => peer)).not.toContain(
		outsider.peer,
	);
});

it("disconnects a member that has left", async () => {
	await other.call("federation.leave", {});
	await other.untilEvent("federation.left");
	await eventually(async () =>
		expect((await other.call("peer.list", {})).peers.filter(({ connected }) => connected)).toEqual([]),
	);
});
