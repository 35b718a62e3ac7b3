/** Three hospitals, each at its own terminal, go from no node to a Cox table. Nobody polls or edits node.yaml. */
import { expect, it } from "vitest";
import references from "./references.json" with { type: "json" };
import { readTable, selectRows } from "./tables.ts";
import { JOURNEY_TIMEOUT_MS, Terminal } from "./terminal.ts";

const MAX_COMMANDS = 12;
const BOUNDS = { age: "18, 100", bmi: "5, 100", futime: "0, 7500" };

it("gets a first Cox table in 12 commands at most", { timeout: JOURNEY_TIMEOUT_MS }, async () => {
	const members = [new Terminal(), new Terminal(), new Terminal()] as const;
	const [north, harbor, lakeside] = members;
	for (const [place, member] of members.entries()) {
		const csv = selectRows(readTable("nafld1"), (row) => row % members.length === place);
		// Only Harbor's file has the column `ward`.
		member.write(
			"patients.csv",
			member === harbor ? csv.replace("\n", ",ward\n").replace(/(?<!ward)\n/g, ",7\n") : csv,
		);
	}
	let commands = 0;
	const run = (member: Terminal, line: string) => {
		commands++;
		return member.run(line);
	};

	await run(
		north,
		"federation create liver --preset clinical-studies --invite Harbor --invite Lakeside --start --organization North --loopback",
	);
	const join = async (member: Terminal, file: string) => {
		member.write(file, north.read(file));
		const joined = await run(
			member,
			`federation join --ticket-file ${file} --start --loopback --wait-for-admission 300`,
		);
		expect(joined).not.toContain("Warning");
		return /^charter hash: (\w{64})$/m.exec(joined)?.[1];
	};
	const [harborsHash, lakesidesHash] = await Promise.all([
		join(harbor, "harbor.ticket"),
		join(lakeside, "lakeside.ticket"),
		run(north, "federation approve Harbor Lakeside --wait 300"),
	]);

	const publish = async () => {
		await run(north, "data describe patients.csv --columns age,male,bmi,futime,status --output schema.yaml");
		const reviewed = Object.entries(BOUNDS).reduce(
			(text, [column, bounds]) => text.replace(new RegExp(`(?<= ${column}: .*)FILL, FILL`), bounds),
			north.read("schema.yaml"),
		);
		north.write("schema.yaml", reviewed);
		await run(north, "data add patients patients.csv --schema schema.yaml --publish");
	};
	const add = "data add patients patients.csv --schema-from North --wait 300";
	const [added] = await Promise.all([run(harbor, add), run(lakeside, add), publish()]);
	expect(added).toContain("Ignored: ward");

	const [fitted] = await Promise.all([
		run(north, "fit Surv(futime,status)~age+male+bmi --data patients --json"),
		run(harbor, `job approve fit --wait 300 --charter ${lakesidesHash}`),
		run(lakeside, `job approve fit --wait 300 --charter ${harborsHash}`),
	]);

	const { records, coefficients } = references.nafld1.stratifiedCox;
	expect(JSON.parse(fitted).answer.analyses[0]).toMatchObject({
		records,
		coefficients: coefficients.map(({ term, estimate, standardError }) => ({
			term,
			estimate: expect.closeTo(estimate, 6),
			standardError: expect.closeTo(standardError, 6),
		})),
	});
	expect(commands).toBeLessThanOrEqual(MAX_COMMANDS);
	expect(await harbor.json("federation show")).not.toHaveProperty("unconfirmed");
	await Promise.all(members.map((member) => member.stop()));
});
