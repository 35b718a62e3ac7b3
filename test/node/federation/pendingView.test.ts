import { expect, it } from "vitest";
import { findRequest, pendingView } from "../../../node/federation/pendingView.ts";
import { requestIdOf, signChangeRequest } from "../../../protocols/federation/charter/changeRequest.ts";
import type { CharterChain } from "../../../protocols/federation/index.ts";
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
