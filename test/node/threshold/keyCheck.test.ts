import { expect, it } from "vitest";
import type { KeyStatus } from "#node/api/federation/thresholdKey.ts";
import { keyChecks } from "#node/threshold/keyCheck.ts";

const status = (ready: readonly boolean[], more: Partial<KeyStatus> = {}): KeyStatus => ({
	key: {
		epoch: 3,
		generation: 1,
		charterVersion: 5,
		threshold: 2,
		holders: ready.map((one, i) => ({
			peer: `p${i}`,
			organization: `Clinic ${i}`,
			self: i === 0,
			ready: one,
		})),
		publicKeys: { signing: "ab", sealing: "cd", beacon: "ef" },
		since: "2030-01-01T00:00:00Z",
		refreshAt: "2030-01-31T00:00:00Z",
	},
	making: null,
	renewal: null,
	repairs: [],
	conflict: null,
	convicted: [],
	...more,
});

const requested = { reason: "requested", since: "2030-01-02T00:00:00Z" } as const;

it.each([
	["enough holders are ready", status([true, true, false]), ["ok"], /2 of 3 holders/],
	["this node lacks its share", status([false, true, true]), ["warning"], /lacks its own/],
	["too few are ready", status([true, false, false]), ["warning"], /1 of 3 holders/],
	[
		"it is being made",
		status([], { key: null, making: { epoch: 1, newKey: true, threshold: 2 } }),
		["warning"],
		/not been generated/,
	],
	[
		"a refresh is pending",
		status([true, true], { renewal: { ...requested, overdue: false } }),
		["ok"],
		/epoch 3/,
	],
	[
		"a refresh is overdue",
		status([true, true], { renewal: { ...requested, overdue: true } }),
		["ok", "warning"],
		/overdue: a refresh was requested/,
	],
	[
		"a repair waits",
		status([true, true], { repairs: [{ peer: "p2", organization: "Clinic 2", since: requested.since }] }),
		["ok", "warning"],
		/Clinic 2 asks for a repair/,
	],
	[
		"an epoch is refused",
		status([true, true], { conflict: { epoch: 4, reason: "it changes the public key" } }),
		["ok", "failed"],
		/refuses epoch 4.*changes the public key/,
	],
	[
		"its threshold has risen",
		status([], { key: { ...status([true, true, true]).key!, threshold: 3, earlierThreshold: 2 } }),
		["ok", "warning"],
		/2 earlier holders/,
	],
	[
		"somebody cheated",
		status([true, true], {
			convicted: [{ peer: "p1", organization: "Clinic 1", what: "dealt twice", proof: "" }],
		}),
		["ok", "warning"],
		/Clinic 1 dealt twice/,
	],
])("tells how the key is when %s", (_, given, states, said) => {
	const checks = keyChecks(given);
	expect(checks.map(({ state }) => state)).toEqual(states);
	expect(checks.map(({ detail }) => detail).join("; ")).toMatch(said);
});

it("says nothing where there can be no key", () => {
	expect(keyChecks(undefined)).toEqual([]);
	expect(keyChecks(status([], { key: null }))).toEqual([]);
});
