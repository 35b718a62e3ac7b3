import { chmod, rename, rm, symlink, writeFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { lostFilesOf } from "#node/jobs/status/lostFiles.ts";
import { dataChecks } from "#node/monitoring/dataChecks.ts";
import { Site } from "../data/deliveries/site.ts";
import { numbers, VISITS, visits } from "../data/deliveries/visits.ts";
import { mockBucket } from "../data/s3/mockBucket.ts";
import { scriptedPostgres } from "../data/scriptedPostgres.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const slow = { tags: ["slow"], timeout: 300_000 };
const problemOf = async (name: string, late = new AbortController().signal) =>
	(await dataChecks(site.datasets, true, late)).find((check) => check.name === `data set ${name}`);

it("names each lost file of each delivery, but not in the error of a job", slow, async () => {
	const first = await site.write("grown/site=SECRET/1.csv", visits(numbers(0)));
	await site.add("grown", { description: { ...VISITS, ignore: ["id", "site"] } });
	const second = await site.write("grown/site=SECRET/2.csv", visits(numbers(100)));
	await site.extend("grown");
	await writeFile(first, visits(numbers(0)));
	expect(await dataChecks(site.datasets, true)).toMatchObject([{ name: "data sets", state: "ok" }]);

	await rm(first);
	await writeFile(second, visits(numbers(100)).replace("\n", " "));
	const shown = site.path("grown/site=*");
	const detail = `${shown}/1.csv (file 1) of delivery 1 is gone; ${shown}/2.csv (file 1) of delivery 2 has changed since it was registered`;
	expect(await problemOf("grown")).toMatchObject({ state: "failed", detail });
	// A job that was accepted before the dataset grew reads only the first delivery.
	const job = { jobId: "job", spec: { data: { set: "grown" } } } as never;
	expect(await lostFilesOf(site.datasets, job)).toBe(detail.split("; ")[0]);

	const { code, message, facts } = await site.datasets.requireUnchanged("grown").catch((error) => error);
	expect([code, facts]).toEqual(["data.changed", { name: "grown" }]);
	expect(message).toMatch(/^A file of dataset grown is gone[^/]*$/);
});

it("tells an unreadable file from a changed one", slow, async () => {
	const path = await site.write("locked", visits(numbers(200)));
	await site.add("locked");
	// Root ignores permissions, but nobody can open a link to itself.
	await rename(path, `${path}.aside`);
	await symlink(path, path);
	expect((await problemOf("locked"))?.detail).toBe(`${path} cannot be read`);
	await rename(`${path}.aside`, path);
	expect(await problemOf("locked")).toBeUndefined();
});

it("names lost objects on S3", slow, async () => {
	const parts = Object.fromEntries([3, 4, 5].map((i) => [`visits/${i}.csv`, visits(numbers(100 * i))]));
	const { folder, objects } = await mockBucket(parts);
	await site.add("lake", { path: folder.path, credentials: folder.credentialsFile });
	expect(await problemOf("lake")).toBeUndefined();

	delete objects["visits/3.csv"];
	objects["visits/4.csv"] = visits(numbers(900));
	expect((await problemOf("lake"))?.detail).toMatch(
		/^s3:..lake.visits.3.csv is gone; .*4.csv has changed[^;]*$/,
	);
	await site.datasets.remove({ name: "lake" });
});

it("reports a table whose server is down", slow, async () => {
	const table = { columns: [["x", "integer"]], rows: [["1"], ["5"]] } as const;
	const server = await scriptedPostgres({ password: "word", table });
	const credentialsFile = await site.write("login", "user: reader\npassword: word\n");
	await chmod(credentialsFile, 0o600);
	await site.add("table", {
		path: `postgres://127.0.0.1:${server.port}/clinic`,
		table: "visits",
		description: { name: "x", features: { count: 1, bounds: [0, 9], scale: "unit" } },
		credentials: credentialsFile,
	});
	expect(await problemOf("table")).toBeUndefined();

	await server.close();
	expect(await problemOf("table")).toMatchObject({ state: "failed" });
	await site.datasets.remove({ name: "table" });
});

it("warns of a check that does not finish", slow, async () => {
	await site.write("slow", visits(numbers(700)));
	await site.add("slow");
	const hanging = vi.spyOn(site.datasets, "requireUnchanged").mockReturnValue(new Promise(() => {}));
	expect(await problemOf("slow", AbortSignal.abort())).toMatchObject({ state: "warning" });
	hanging.mockRestore();
});

it("names no file to other roles", async () => {
	await site.write("named/mrn-4711.csv", visits(numbers(90_000)));
	await site.add("named");
	await rm(site.path("named/mrn-4711.csv"));
	const checks = await dataChecks(site.datasets, false);
	expect(checks).toContainEqual(expect.objectContaining({ name: "data set named", state: "failed" }));
	expect(JSON.stringify(checks)).not.toContain("mrn-4711");
});

it("tells the operator of a folder's unregistered records", slow, async () => {
	await site.write("arriving/1.csv", visits(numbers(9000)));
	await site.write("arriving/2.csv", visits([]));
	await site.write("arriving/3.csv", "");
	await site.add("arriving");
	expect(await problemOf("arriving")).toBeUndefined();

	await site.write("arriving/4.csv", visits(numbers(9100)));
	expect(await problemOf("arriving")).toMatchObject({
		state: "warning",
		detail: `${site.path("arriving")} has files that are not registered, such as 4.csv`,
		remedy: expect.stringContaining("althing data extend arriving"),
	});
	expect(JSON.stringify(await dataChecks(site.datasets, false))).not.toContain("4.csv");

	await site.extend("arriving");
	expect(await problemOf("arriving")).toBeUndefined();
	await site.write("arriving/5.csv", "other,columns\n1,2\n");
	expect((await problemOf("arriving"))?.detail).toContain("5.csv");
});
