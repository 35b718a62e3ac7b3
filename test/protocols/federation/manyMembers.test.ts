/** The rule `maximumMembers`: its limits, and what keeps an older build out of a large federation. */

import { expect, test } from "vitest";
import { Candidate } from "#protocols/federation/candidate.ts";
import { signVerdict } from "#protocols/federation/charter/changeRequest.ts";
import { applyChanges, MAX_CHANGES } from "#protocols/federation/charter/charter.ts";
import { MAX_MEMBERS } from "#protocols/federation/charter/rules.ts";
import { RETRIES_PER_PIECE } from "#protocols/federation/constants.ts";
import { encodeFederationMessage, rulesSchema } from "#protocols/federation/index.ts";
import { leadersOf } from "#protocols/federation/version/proposal.ts";
import { MAX_LONG_MESSAGE_BYTES } from "#protocols/wire.ts";
import {
	GENERATED_AT,
	generatedChain,
	generatedJoin,
	generatedKeys,
} from "#testnet/simulate/generatedFederation.ts";
import { keyFor, type Node, Simulation } from "./simulation.ts";

const LARGE = rulesSchema.parse({ maximumMembers: MAX_MEMBERS });
const [founder, newcomer] = [keyFor("founder"), keyFor("newcomer")];
const headOf = (node: Node) => node.machine.chain!.head;

function federation() {
	const net = new Simulation("large");
	const nodes = net.found(["a", "b", "c"]) as [Node, Node, Node];
	const [a] = nodes;
	const enlarge = () => {
		net.do(a, a.machine.changeRules(LARGE, net.nowMs));
		net.run(10_000);
	};
	const join = (name: string, ticket = net.invite(a, name)) => {
		const node = net.addNode(name);
		net.start(node);
		net.join(node, ticket);
		net.run(20_000);
		return node;
	};
	return { net, nodes, a, enlarge, join };
}

// Spec: MEM-3
test.each([
	[undefined, 256],
	[257, 257],
	[1024, 1024],
])("maximumMembers %s admits member %i and no more", (maximumMembers, limit) => {
	const chain = generatedChain([founder], rulesSchema.parse({ maximumMembers }));
	const joinedAt = (size: number) => {
		const before = { ...chain.head, members: new Array(size).fill(chain.head.members[0]) };
		return applyChanges(before, chain, [generatedJoin(chain, founder, newcomer)], GENERATED_AT);
	};
	expect(joinedAt(limit - 1).members).toHaveLength(limit);
	expect(() => joinedAt(limit)).toThrow(`at most ${limit} members`);
});

test("the longest proposal fits in a message, with a MiB left for certificates and statements", () => {
	const chain = generatedChain([founder], LARGE);
	const member = {
		...chain.head.members[0]!,
		organization: "病".repeat(128),
		declared: { records: 2 ** 52, software: "病".repeat(64) },
		addresses: new Array(4).fill("病".repeat(256)),
	};
	const charter = { ...chain.head, members: new Array(MAX_MEMBERS).fill(member) };
	const verdict = signVerdict(founder, chain.federationId, chain.federationId, true);
	const approvals = new Array(MAX_CHANGES * Math.ceil((2 * MAX_MEMBERS) / 3)).fill(verdict);
	const { length } = encodeFederationMessage({ kind: "proposal", proposal: { charter, approvals } });
	expect(length).toBeLessThan(MAX_LONG_MESSAGE_BYTES - 2 ** 20);
});

// Spec: MEM-3
test("a large federation stays large, and admits the holder of an earlier ticket", () => {
	const { net, a, enlarge, join } = federation();
	const earlier = net.invite(a, "d");
	enlarge();
	expect(() => a.machine.changeRules(rulesSchema.parse({}), net.nowMs)).toThrow("stays large");
	expect(headOf(join("d", earlier)).members).toHaveLength(4);
});

// Spec: MEM-8
test.each([true, false])(
	"a whole proposal travels only to a member that lacks the approvals (%s)",
	(lacks) => {
		const { net, nodes, enlarge, join } = federation();
		enlarge();
		const [, mute, deaf] = leadersOf(nodes[0].machine.chain!);
		const receivers = new Set<string>();
		net.intercept = (from, to, message) => {
			if (from === mute && message.kind === "decision") return undefined;
			if ("proposal" in message) receivers.add(to);
			return lacks && to === deaf && message.kind === "verdict" ? undefined : message;
		};
		join("d");
		expect(nodes.map((node) => headOf(node).members.length)).toEqual([4, 4, 4]);
		expect([...receivers]).toEqual(lacks ? [deaf] : []);
		expect(nodes.flatMap(({ faults }) => faults)).toEqual([]);
	},
);

test("a candidate downloads the chain once, and resumes after a lost piece", () => {
	const keys = generatedKeys(2);
	const chain = generatedChain(keys, LARGE);
	const candidate = new Candidate(chain.head.changes[0]!, keys[1]!.peer);
	const piece = (version: number) => candidate.receive({ kind: "chain", links: [chain.links[version - 1]!] });
	expect([piece(1), piece(1)]).toEqual([{ kind: "more", fromVersion: 2 }, undefined]);
	const retries = Array.from({ length: RETRIES_PER_PIECE }, () => candidate.retry());
	expect(retries.flat()).toMatchObject([{ kind: "request" }, { kind: "chain_request", fromVersion: 2 }]);
	expect(piece(2)?.kind).toBe("granted");
});
