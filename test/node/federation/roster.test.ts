/** Members that are named by people: in commands, in job files and over RPC. */
import { expect, it } from "vitest";
import { textWithPeerIds } from "#node/federation/namesInJobFiles.ts";
import { peerNamed, rosterOf } from "#node/federation/roster.ts";
import { distinctName, shortPeer } from "#src/audit/memberNames.ts";
import { withPeerIds } from "#src/jobs/keys/memberKeys.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { charterOf } from "../jobs/oneNode.ts";
import { peerOf, until } from "../network/fixtures.ts";
import { openFederation } from "./fixtures.ts";

const unnamed = charterOf(keysForTests(3));
const [old, restored, harbor] = unnamed.members.map(({ peer }) => peer) as [string, string, string];
const members = unnamed.members.map((one, i) => ({
	...one,
	organization: i < 2 ? "Lakeside" : "Harbor",
	joinedVersion: i + 1,
}));
const roster = rosterOf({ ...unnamed, members });

it("refuses a name that occurs twice, with both ids and what distinguishes them", () => {
	expect(() => peerNamed(roster, "Lakeside")).toThrow(
		`${old} (Lakeside, joined in charter version 1); ${restored} (Lakeside, joined in charter version 2)`,
	);
	expect(roster.map(({ peer }) => distinctName(roster, peer))).toEqual([
		`Lakeside (${shortPeer(old)})`,
		`Lakeside (${shortPeer(restored)})`,
		"Harbor",
	]);
});

it("accepts every form that listings print, and nothing shorter", () => {
	for (const text of [old, shortPeer(old), old.slice(-8), `...${old.slice(-8)}`, distinctName(roster, old)])
		expect(peerNamed(roster, text)).toBe(old);
	for (const text of [old.slice(-7), "…", "", "harbor"]) expect(peerNamed(roster, text)).toBeUndefined();
});

it("lets no member take another's id as its name", () => {
	const named = (organization: string) => roster.with(2, { peer: harbor, organization });
	expect(peerNamed(named(old), old)).toBe(old);
	expect(peerNamed(named(old).slice(1), old)).toBeUndefined();
	expect(() => peerNamed(named(shortPeer(old)), shortPeer(old))).toThrow("ambiguous");
	for (const taken of [old, shortPeer(old), distinctName(roster, old)])
		expect(distinctName(named(taken), harbor)).toBe(`${taken} (${shortPeer(harbor)})`);
});

it("replaces names in a job file and in a job object", async () => {
	const file = (a: string, b: string) =>
		`name: Harbor\ndata:\n  from: [${a}, ${b}, Nobody]\n  at:\n    ${b}: {}\n`;
	const resolve = (text: string) => textWithPeerIds(text, async () => roster);
	expect(await resolve(file(shortPeer(old), '"Harbor"'))).toBe(file(old, harbor));
	expect(await resolve("data: [")).toBe("data: [");
	await expect(resolve(file("Lakeside", "Harbor"))).rejects.toMatchObject({
		code: "federation.ambiguous_member",
	});

	const job = (a: string, b: string) => ({ name: "Harbor", data: { from: [a, b], at: { [b]: {} } } });
	const resolved = (given: object) => withPeerIds(given, (text) => peerNamed(roster, text));
	expect(resolved(job(shortPeer(old), "Harbor"))).toEqual(job(old, harbor));
	const twice = { data: { at: { Harbor: { where: "a" }, [harbor]: { where: "b" } } } };
	expect(resolved(twice)).toEqual(twice);
});

it("expels by short id, and lists the members that share a name", { tags: "slow" }, async () => {
	const organization = "Lakeside";
	const network = { listen: ["/ip4/127.0.0.1/tcp/0"], bootstrap: [] };
	const founder = await openFederation("a", { organization, network });
	await founder.commands.create({ name: "demo", rules: {} });
	const { ticket } = await founder.commands.invite({ organization, expiresInHours: 1 });
	const namesake = await openFederation("b", { organization });
	await namesake.commands.join({ ticket, declaration: {} });
	await until(() => founder.chain?.head.members.length === 2, "the admission");
	const expel = (peer: string) => founder.commands.expel({ peer, reason: "replaced" });
	await expect(expel(organization)).rejects.toMatchObject({
		code: "federation.ambiguous_member",
		message: expect.stringContaining(`${peerOf("b")} (Lakeside, `),
	});
	await expect(expel("Harbor")).rejects.toMatchObject({ code: "federation.member_not_found" });
	await expel(shortPeer(peerOf("b")));
	expect(await founder.commands.pending()).toMatchObject([{ kind: "expel", subject: peerOf("b") }]);
});
