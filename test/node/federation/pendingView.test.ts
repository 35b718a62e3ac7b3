import { expect, it } from "vitest";
import type { Output } from "#node/cli/common/output.ts";
import { decisionText, pendingText } from "#node/cli/federation/federationText.ts";
import { namedRequests } from "#node/cli/federation/requestNames.ts";
import { findRequest, pendingView } from "#node/federation/pendingView.ts";
import { requestIdOf, signChangeRequest } from "#protocols/federation/charter/changeRequest.ts";
import type { CharterChain } from "#protocols/federation/index.ts";
import { type Node, Simulation, START } from "../../protocols/federation/simulation.ts";

it("does not resolve the prefix of a reviewed request to the request that replaced it", () => {
	const net = new Simulation("swap");
	const [author, approver] = net.found(["a", "b", "c"]) as [Node, Node];
	net.autoApprove = () => false;
	const chain = author.machine.chain as CharterChain;
	const amendment = (minimumCohort: number, atMs: number) =>
		signChangeRequest(author.key, chain.federationId, new Date(START + atMs).toISOString(), {
			kind: "rules",
			rules: { ...chain.head.rules, minimumCohort },
		});
	const deliver = (request: ReturnType<typeof amendment>) => {
		net.send(author.key.peer, approver.key.peer, { kind: "request", request });
		net.run(1_000);
	};
	const find = (prefix: string) => {
		const pending = approver.machine.pending().map((one) => pendingView(one, chain.head, false));
		return findRequest(pending, chain, approver.machine.storedRequests, prefix).requestId;
	};
	const reviewed = amendment(4, 0);
	const prefix = requestIdOf(reviewed).slice(0, 1);
	deliver(reviewed);
	expect(find(prefix)).toBe(requestIdOf(reviewed));

	let swapped = amendment(2, 1);
	for (let atMs = 2; !requestIdOf(swapped).startsWith(prefix); atMs++) swapped = amendment(2, atMs);
	deliver(swapped);
	expect(() => find(prefix)).toThrow(`althing inbox ${requestIdOf(swapped)}`);
	net.start(approver);
	expect(() => find(prefix)).toThrow("an earlier request");
	expect(find(requestIdOf(swapped))).toBe(requestIdOf(swapped));
});

it("shows an approver whom an expulsion concerns and why, with the reason as plain text", () => {
	const net = new Simulation("expulsion");
	const [author, approver, expelled] = net.found(["a", "b", "c"]) as [Node, Node, Node];
	net.autoApprove = () => false;
	const { head, federationId } = author.machine.chain as CharterChain;
	const { peer, organization, joinedVersion } = head.members.find(({ peer }) => peer === expelled.key.peer)!;
	const request = signChangeRequest(author.key, federationId, new Date(START).toISOString(), {
		kind: "expel",
		peer,
		joinedVersion,
		reason: "lost its disk",
	});
	net.send(author.key.peer, approver.key.peer, { kind: "request", request });
	net.run(1_000);

	const view = pendingView(approver.machine.pending()[0]!, head, false);
	const listed = pendingText([view], { colors: { bold: String } } as unknown as Output);
	expect(listed).toContain(`expel  ${organization} `);
	expect(decisionText(view)).toContain(`expel of ${organization} (`);
	for (const text of [listed, decisionText(view)])
		expect(text).toContain('gives the reason "lost its disk".');
	expect(decisionText({ ...view, reason: '"\n\u001b[2J\u202e' })).toContain(String.raw`"\"\n\u001b[2J?".`);
	// Approving a newcomer by its name must not expel its namesake.
	expect(namedRequests({ pending: [view], members: [] })[0]!.name).toBe(`expel ${peer}`);
});
