/** What a privacy officer does at a node that has trained: run by startingModel.test.ts, on its nodes and jobs. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { digitsSlice, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const dataset = "digits-8x8";

const refused = (call: Promise<unknown>, code: string) => expect(call).rejects.toMatchObject({ code });

/** @param nodes three; they have trained `parent`, and from its model a job without noise */
export async function eraseAndRetrain(nodes: readonly FleetNode[], parent: string): Promise<void> {
	const node = nodes[0]!;
	await refused(node.call("erasure.retrain", { job: parent }), "compliance.not_affected");
	await refused(node.call("erasure.order", { dataset: "digit" }), "data.not_found");
	const { reference } = await node.call("request.open", { law: "gdpr", right: "erasure", dataset });
	expect(await node.call("request.extend", { reference })).toMatchObject({ isExtended: true });
	await refused(node.call("request.extend", { reference }), "compliance.not_extendable");

	const { jobs } = await node.call("erasure.order", { dataset, reference });
	expect(jobs).toMatchObject([{ job: parent, model: await node.modelHash(parent) }, { through: parent }]);
	const child = jobs[1]!.job;
	const path = join(node.directory, "digits.csv");
	const add = () => addDataset(node.client, { name: dataset, path, description: dataset });
	await add();
	await refused(node.call("erasure.retrain", { job: parent }), "compliance.same_records");
	await node.call("data.remove", { name: dataset });
	await writeFile(path, digitsSlice(0, 3).split("\n").toSpliced(1, 1).join("\n"));
	await add();
	await refused(node.call("erasure.retrain", { job: child }), "compliance.affected_start");

	for (const one of nodes) await one.call("budget.set", { dataset, epsilon: 20, delta: 1e-6 });
	const { id } = (await node.call("erasure.retrain", { job: parent })).job;
	await refused(node.call("erasure.retrain", { job: parent }), "compliance.already_retrained");
	await node.untilCompleted(id);
	const next = (await node.call("erasure.retrain", { job: child })).job.id;
	expect((await node.call("job.show", { job: next })).spec.model).toMatchObject({
		start: await node.modelHash(id),
	});
	expect((await node.call("erasure.order", { dataset })).stopped).toEqual([next]);

	await node.call("request.close", { reference, outcome: "fulfilled" });
	await refused(node.call("request.close", { reference, outcome: "denied" }), "compliance.already_closed");
}

/** The node makes the reports, and the command makes them again from the exported log. */
export async function reportAndVerify(node: FleetNode, other: FleetNode): Promise<void> {
	const file = (name: string) => join(node.directory, name);
	const althing = async (at: FleetNode, ...args: string[]) =>
		JSON.parse((await runCli(["--data-dir", at.directory, "--json", ...args])).stdout);
	const compliance = (...args: string[]) => althing(node, "compliance", ...args);
	const exported = async (at: FleetNode, name: string) => {
		await althing(at, "audit", "export", "--output", file(name));
		await writeFile(file(`${name}.policy`), (await at.call("audit.policy", {})).policy);
	};
	const verify = (report: string, log = "log") =>
		compliance("verify", file(report), file(log), "--policy", file(`${log}.policy`));

	await compliance("processing", dataset, "--purpose", "Čtení číslic");
	expect(await compliance("processing", dataset, "--subjects", "pupils, clerks")).toEqual({
		purpose: "Čtení číslic",
		subjects: ["pupils", "clerks"],
	});
	await exported(node, "early");
	await compliance("report", "--law", "ccpa", "--output", file("report.pdf"));
	await compliance("report", "--entries", "30", "--output", file("report.html"));
	expect(await compliance("report", "--output", file("report.html"))).toMatchObject({
		code: "usage.file_exists",
	});
	await exported(node, "log");
	await exported(other, "other");

	expect(await verify("report.pdf")).toMatchObject({ holds: true, recipe: { format: "pdf" } });
	expect(await verify("report.html")).toMatchObject({ holds: true, recipe: { logSize: 30 } });
	expect(await verify("report.pdf", "early")).toMatchObject({ code: "compliance.short_bundle" });
	expect(await verify("report.html", "other")).toMatchObject({ code: "compliance.other_log" });
	const edit = async (name: string, from: string, to: string) =>
		writeFile(file(name), (await readFile(file(name), "utf8")).replace(from, to));
	await edit("report.html", "too little evidence", "checks passed");
	expect(await verify("report.html")).toMatchObject({ code: "compliance.altered_report" });
	await edit("log", "pupils", "adults");
	expect(await verify("report.pdf")).toMatchObject({ code: "audit.altered" });
}
