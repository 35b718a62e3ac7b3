/** A stage that an earlier version stored, under a version whose circuit has other outputs. */
import { describe, expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { PartyHost } from "#src/techniques/mpc/execution/host.ts";
import { writeStage } from "#src/techniques/mpc/plan.ts";
import { readResult } from "#src/techniques/mpc/result.ts";
import { programJob } from "./programJobs.ts";

const circuits = [writeStage(programJob("mean", "secret_sharing"), { parties: 3, contributors: 4 }).circuit];
/** The last one only shares inputs and learns the result. */
const hosts = [0, 1, 2, 3].map((place) => new PartyHost(circuits, place, 1, 4));

/** Shares of zeros. @param lengths by output */
function stateOf(lengths: Readonly<Record<string, number>>): Uint8Array {
	const zeros = (length: number) => ({
		known: new Uint8Array(16 * length),
		hidden: new Uint8Array(16 * length),
	});
	const outputs = Object.fromEntries(Object.entries(lengths).map(([name, length]) => [name, zeros(length)]));
	return encodeCanonical({ kept: {}, outputs });
}

function openedAt(place: number, state: Uint8Array): Uint8Array {
	const received = hosts.slice(0, 3).map((host) => host.disclose(0, state)[place]!);
	return hosts[place]!.open(0, place < 3 ? state : undefined, received);
}

describe.each([
	["other names", { enough: 1, records: 1, deviations: 1 }],
	["other lengths", { enough: 1, records: 1, "fine/deviations": 2 }],
	["further outputs", { enough: 1, records: 1, "fine/deviations": 1, squares: 1 }],
])("stored outputs with %s", (_, lengths) => {
	it("are not disclosed, and do not stop a completed job from showing its result", () => {
		expect(hosts[0]!.disclose(0, stateOf(lengths))).toEqual(hosts.map(() => new Uint8Array()));
	});
});

it.each([0, 3])("opens unchanged outputs at place %i", (place) => {
	const state = stateOf({ enough: 1, records: 1, "fine/deviations": 1 });
	expect(readResult(openedAt(place, state))).toMatchObject({ "fine/deviations": [0n] });
});
