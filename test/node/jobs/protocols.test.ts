/** What the choice of a protocol is estimated for: who takes part, and what others may know of this organization. */
import { expect, it } from "vitest";
import { Protocols } from "#node/jobs/protocols.ts";
import { rulesSchema } from "#protocols/federation/index.ts";

const members = ["a", "b", "c"].map((peer) => ({ peer }));
const rules = rulesSchema.parse({
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
});
const options = {
	charter: () => ({ members, rules }),
	datasets: {
		get: () => ({ trainingRows: 1203, heldOutRows: 301 }),
		forAdmission: () => ({
			trainingRows: 1300,
			heldOutRows: 310,
			exactSizes: { trainingRows: 1203, heldOutRows: 301 },
		}),
	},
	network: { peers: () => [{ connected: true, rttMs: 7 }] },
	log: { info: () => {} },
};

it("is all members, and records as many as everybody may know of", async () => {
	const asked: object[] = [];
	const work = {
		compareProtocols: async () => [],
		quickestProtocol: async (_: object, circumstances: object) => {
			asked.push(circumstances);
			return "shares_of_zero";
		},
	};
	const protocols = new Protocols(options as never, work as never);
	const job = {
		name: "common",
		technique: "psi",
		protocol: "automatic",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
	};
	expect(await protocols.compared(job, {})).toMatchObject({ participants: 3, records: 1610, roundTripMs: 7 });
	expect(await protocols.chooseProtocol(job)).toEqual({ ...job, protocol: "shares_of_zero" });
	expect(asked).toMatchObject([{ who: { participants: 3 }, records: 1610 }]);
	expect(await protocols.chooseProtocol({ ...job, protocol: "x25519" })).toMatchObject({
		protocol: "x25519",
	});
});
