/** Every exact program opens its result for `minimumRecords` records, and withholds it for one fewer. */
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { ALL_PROGRAMS } from "../../src/techniques/mpc/allPrograms.ts";
import { ALL_GARBLED_PROGRAMS } from "../../src/techniques/mpc/garbled/allPrograms.ts";
import { ProgramCircuit } from "../../src/techniques/mpc/garbled/programCircuit.ts";
import { survival } from "../../src/techniques/mpc/programs/survival/survival.ts";
import { computeGarbled } from "../src/techniques/mpc/garbled/inOneProcess.ts";
import { runProgram } from "../src/techniques/mpc/programs/clearProgram.ts";
import { shippedRecords } from "../src/techniques/mpc/programs/shippedRecords.ts";

const EACH = 20;
const three = await shippedRecords("breast-cancer", 3, EACH);
const radius = { column: "radius_mean", bounds: [5, 30] };
const texture = { column: "texture_mean", bounds: [5, 40] };
const oneGroup = [{ column: "radius_mean", edges: [0, 40] }];

/** By program: its keys, and the share of the records that `minimumRecords` is compared with. */
const CASES: Record<string, { readonly keys: object; readonly share?: (parties: number) => number }> = {
	sum: { keys: radius },
	mean: { keys: radius },
	variance: { keys: radius },
	histogram: { keys: { by: oneGroup } },
	group_by: { keys: { by: oneGroup, ...radius } },
	quantiles: { keys: { ...radius, fractions: [0.5] }, share: () => 1 / 2 },
	largest_site: { keys: { compared: { measure: "records" } }, share: (parties) => 1 / parties },
	largest_groups: { keys: { by: [{ column: "radius_mean", edges: [0, 40, 80] }], top: 1 } },
	correlation: { keys: { columns: [radius, texture] } },
	linear_regression: { keys: { target: radius, features: [texture] } },
	survival: {
		keys: {
			time: "radius_mean",
			until: 130,
			step: 130,
			maximumRecordsPerSite: EACH,
			event: { column: "diagnosis", equals: "malignant" },
		},
	},
	median: { keys: { ...radius, recordsPerSite: 32 } },
	extremes: { keys: { ...radius, top: 1 } },
};

const hasMinimum = ({ schema }: { schema: z.ZodType }) =>
	"minimumRecords" in (z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }).properties ?? {});

/** Checks the opened values themselves, which every recipient sees whatever the result displays. */
function expectEdge(
	name: string,
	parties: number,
	open: (keys: object) => Readonly<Record<string, readonly bigint[]>>,
) {
	const { keys, share = () => 1 } = CASES[name]!;
	const records = Math.round(parties * EACH * share(parties));
	const opened = (minimumRecords: number) => Object.values(open({ ...keys, minimumRecords })).flat();
	expect(opened(records).some((value) => value !== 0n)).toBe(true);
	expect(opened(records + 1)).toEqual(opened(1000));
	expect(opened(records + 1)).not.toEqual(opened(records));
}

describe.each(ALL_PROGRAMS.filter(hasMinimum))("secret-shared $name", (program) => {
	it("opens at the minimum, and not below", { tags: "slow" }, () => {
		expectEdge(program.name, 3, (keys) => runProgram(program, keys, three.sites, three.description).outputs);
	});
});

describe.each(ALL_GARBLED_PROGRAMS.filter(hasMinimum))("garbled $name", (program) => {
	it("opens at the minimum, and not below", { tags: "slow" }, () => {
		expectEdge(program.name, 2, (keys) => {
			const choice = program.schema.parse({ name: program.name, ...keys });
			const circuit = new ProgramCircuit(2, 2);
			program.write(choice, circuit);
			const inputs = three.sites.slice(0, 2).map((records) => program.inputs(choice, records));
			return computeGarbled(circuit.written(), inputs)[0]!;
		});
	});
});

it("opens the log-rank test where the smaller group has the minimum, and not below", () => {
	const labels = three.sites.flatMap(({ dataset }) => [...dataset.labels]);
	const smaller = Math.min(...[0, 1].map((label) => labels.filter((one) => one === label).length));
	const by = { column: "diagnosis", categories: ["benign", "malignant"] };
	const enough = (minimumRecords: number) =>
		runProgram(survival, { ...CASES.survival!.keys, by, minimumRecords }, three.sites, three.description)
			.outputs.enough;
	expect([enough(smaller), enough(smaller + 1)]).toEqual([[1n], [0n]]);
});
