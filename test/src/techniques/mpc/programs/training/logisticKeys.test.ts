import { expect, it } from "vitest";
import { planMpc } from "#src/techniques/mpc/plan.ts";
import { type LogisticChoice, takesIrls } from "#src/techniques/mpc/programs/training/logisticKeys.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { secureMpc } from "#src/techniques/mpc/technique.ts";
import { programJob } from "../../programJobs.ts";

const MIB = 2 ** 20;

it.each([
	["logistic_regression", 1, 3, 2, { heldOut: 0 }],
	["logistic_regression", 30, 6, 2, { heldOut: 0 }],
	["logistic_regression", 30, 3, 2, { steps: 1 }],
	["logistic_regression", 3, 2, 2, {}],
	["scoring", 1, 3, 1, {}],
	["scoring", 30, 4, 1, {}],
])(
	"the largest %s of %i features among %i that takes irls fits the default limits",
	{ tags: "slow" },
	(name, count, parties, fits, keys) => {
		const features = Array.from({ length: count }, (_, i) => ({ column: `c${i}`, bounds: [0, 1] }));
		const small = programJob(name, "secret_sharing", {}, { features, steps: undefined, ...keys });
		const circuit = new StageCircuit("p127", { parties, contributors: parties, isPrivate: false });
		const program = { heldOut: 0, ...small.program, recordsPerSite: 100_000 };
		while (!takesIrls(circuit, program as unknown as LogisticChoice, count + 1, fits))
			program.recordsPerSite -= 5;
		const spec = { ...small, program: { ...small.program, recordsPerSite: program.recordsPerSite } };
		const who = { participants: parties, minimumSurvivors: parties, corruption: 0 };
		const { messageBytes, footprintBytes } = secureMpc.jobPlan(spec, who, planMpc(spec, who));
		expect(messageBytes / MIB).toBeLessThanOrEqual(128);
		expect(footprintBytes({ rows: program.recordsPerSite, columns: count } as never) / MIB).toBeLessThan(
			4096,
		);
	},
);
