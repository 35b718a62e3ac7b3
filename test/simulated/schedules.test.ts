/** A schedule on a whole node, through the command line. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

let fleet: Fleet;

afterAll(() => fleet?.end());

it("trains a scheduled model, and remembers it after a crash", async () => {
	fleet = await Fleet.start(1);
	await fleet.addDigits();
	const node = fleet.node(0);
	const file = join(node.directory, "job.yaml");
	const job = {
		name: "digits",
		technique: "differential_privacy",
		data: { set: "digits-8x8" },
		model: { kind: "softmax_regression" },
		training: { rounds: 2 },
		privacy: { epsilon: 1 },
	};
	await writeFile(file, JSON.stringify(job));
	const schedule = (...args: string[]) => runCli(["--data-dir", node.directory, "schedule", ...args]);
	const add = (epsilon: string) =>
		schedule("add", "digits", file, "--every", "month", "--yearly-epsilon", epsilon);
	expect(await add("6")).toMatchObject({ code: 6, stderr: expect.stringContaining("epsilon to 0.5,") });
	expect(await add("12")).toMatchObject({ code: 0, stdout: expect.stringContaining("epsilon 1 of 12") });
	const { runs } = await node.call("schedule.show", { name: "digits" });
	await node.untilCompleted(runs[0]!.job!);
	await node.kill();
	await node.start();
	expect((await schedule("ls")).stdout).toMatch(/digits +month .* 1 of 12 +completed/);
	const { checks } = await node.call("node.doctor", {});
	expect(checks.find(({ name }) => name === "schedule digits")?.state).toBe("ok");
	await node.call("schedule.remove", { name: "digits" });
	expect((await schedule("show", "digits")).code).toBe(5);
});
