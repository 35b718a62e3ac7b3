import { describe, expect, test } from "vitest";
import { decodeKeyWriteAhead } from "#protocols/threshold/index.ts";
import { leaders } from "./forgery.ts";
import { type KeySimulation, withKey } from "./keySimulation.ts";

const isRequested = (federation: KeySimulation, index: number) =>
	federation.machine(index).view.refreshRequestedMs !== undefined;

describe("a requested refresh", () => {
	test("is written down with the command, survives restarts, and ends with its epoch", () => {
		const federation = withKey({ members: 3 });
		federation.crash(1);
		federation.crash(2);
		const written = federation.disk(0).length;
		federation.refresh(0);
		expect(decodeKeyWriteAhead(federation.disk(0)[written] as Uint8Array).kind).toBe("refresh");
		federation.restart(0, written + 1);
		expect(isRequested(federation, 0)).toBe(true);
		federation.wait(60_000);
		for (const index of [0, 1, 2]) federation.restart(index);
		federation.run(2);
		expect(isRequested(federation, 0)).toBe(false);
		federation.restart(0);
		federation.wait(60_000);
		expect(federation.common.epoch).toBe(2);
	});

	test("is not fulfilled by an epoch that was being made already", () => {
		const federation = withKey({ members: 3 });
		federation.refresh(1);
		federation.simulation.run({
			untilMs: 60_000,
			until: () => federation.machine(0).view.making !== undefined,
		});
		federation.refresh(0);
		federation.run(2);
		expect(isRequested(federation, 0)).toBe(true);
		federation.run(3);
		expect(isRequested(federation, 0)).toBe(false);
	});

	test("is not fulfilled by an epoch that was decided while the member was away", () => {
		const federation = withKey({ members: 3 });
		federation.crash(0);
		federation.passedMs += 30 * 86_400_000;
		federation.run(2);
		federation.restart(0);
		federation.refresh(0);
		federation.run(3);
		expect(isRequested(federation, 0)).toBe(false);
	});

	test("takes one epoch although a member denies having the requester's dealing", () => {
		const federation = withKey({ members: 4, rules: { assumedCorruptFraction: 0.25 } });
		const [, , requester, denier] = leaders(federation, 2) as [number, number, number, number];
		federation.simulation.intercept(({ from, to, message }) =>
			from === federation.peer(requester) && to === federation.peer(denier) && message.kind === "dealing"
				? []
				: undefined,
		);
		federation.refresh(requester);
		federation.simulation.run({
			untilMs: 60_000,
			until: () => federation.key(requester)?.keyset.epoch === 2,
		});
		expect(isRequested(federation, requester)).toBe(false);
	});

	test("of two members at once takes one epoch", () => {
		const federation = withKey({ members: 3 });
		federation.wait(4000);
		federation.refresh(0);
		federation.refresh(2);
		federation.wait(60_000);
		expect(federation.common.epoch).toBe(2);
	});
});
