/** Root's client of the system service, against a scripted node. */

import {
	chmodSync,
	chownSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ServiceAccess } from "#node/cli/common/serviceClient.ts";
import { locateCopy } from "#node/cli/common/serviceCopies.ts";
import { readMappingFile } from "#node/cli/data/mappingFile.ts";
import { borrowNodeRights } from "#node/cli/data/nodePaths.ts";
import { exportCharter } from "#node/cli/operations/charterExport.ts";
import { ServiceCopies } from "#node/daemon/unusedCopies.ts";
import { schemaFrom } from "#node/data/declarations.ts";
import { listCopies } from "#node/lifecycle/serviceCopies.ts";
import type { RpcClient } from "#node/rpc/client.ts";

const SERVICE_UID = 10001;

function createService() {
	const root = mkdtempSync(join(tmpdir(), "althing-copies-"));
	vi.stubEnv("ALTHING_SYSTEM_ROOT", root);
	onTestFinished(() => {
		vi.unstubAllEnvs();
		rmSync(root, { recursive: true });
	});
	const write = (path: string, text = "records") => {
		mkdirSync(dirname(join(root, path)), { recursive: true });
		writeFileSync(join(root, path), text);
		return join(root, path);
	};
	// The temporary folder is closed to the service's user, so every file in it is copied.
	const lock = write("var/lib/althing/daemon.lock", JSON.stringify({ pid: process.pid }));
	for (const path of [lock, dirname(lock)]) chownSync(path, SERVICE_UID, SERVICE_UID);

	const answers: Record<string, unknown> = {};
	const register = (...originals: string[]) => {
		answers["data.paths"] = { datasets: [{ name: "ward", paths: originals.map(locateCopy) }] };
	};
	register();
	const node = { call: async (method: string) => answers[method] ?? {} } as unknown as RpcClient;
	/** Makes the calls of one command, and returns the names of the copies after it. */
	async function runCommand(...calls: [method: string, params: object][]): Promise<string[]> {
		const access = new ServiceAccess({ alwaysNote() {} });
		const client = await access.wrap(node);
		for (const [method, params] of calls) await client.call(method as never, params as never);
		await access.deleteUnusedCopies();
		return listCopies()
			.map((copy) => basename(copy))
			.sort();
	}
	return { root, node, answers, write, register, runCommand };
}

describe.skipIf(process.geteuid?.() !== 0)("root's client of the service", () => {
	it("keeps a SAS table's own catalogs with it, and no others", async () => {
		const { write, register, runCommand } = createService();
		const path = write("home/ward.sas7bdat");
		const own = write("home/ward.sas7bcat");
		for (const name of ["FORMATS.sas7bcat", "other.sas7bcat"]) write(`home/${name}`);
		register(path);
		expect(await runCommand(["data.add", { path }])).toEqual([
			"FORMATS.sas7bcat",
			"ward.sas7bcat",
			"ward.sas7bdat",
		]);

		rmSync(own);
		expect(await runCommand(["data.add", { path }])).toEqual(["FORMATS.sas7bcat", "ward.sas7bdat"]);
		register();
		expect(await runCommand()).toEqual([]);
	});

	it("keeps the file of a federated validation until the node has removed its dataset", async () => {
		const { write, register, runCommand } = createService();
		const path = write("home/new.csv");
		register(path);
		expect(await runCommand(["model.proposeValidation", { file: { path } }])).toEqual(["new.csv"]);
		register();
		expect(await runCommand()).toEqual([]);
	});

	it("keeps a copy that another command is about to register", async () => {
		const { write, runCommand } = createService();
		const path = write("home/new.csv");
		const list = write(`run/althing-copies/${process.ppid}`, `${locateCopy(path)}\0`);
		expect(await runCommand(["data.add", { path }])).toEqual(["new.csv"]);
		rmSync(list);
		expect(await runCommand()).toEqual([]);
	});

	it("keeps the copy of an evaluation if another command has registered it meanwhile", async () => {
		const { write, register, runCommand } = createService();
		const path = write("home/new.csv");
		register(path);
		expect(await runCommand(["data.match", { path }])).toEqual(["new.csv"]);
	});

	it("leaves no hold behind for a later process with the same id", async () => {
		const { root, write, runCommand } = createService();
		await runCommand(["data.add", { path: write("home/new.csv") }]);
		expect(readdirSync(join(root, "run/althing-copies"))).toEqual([]);
	});

	it("keeps a copy that another command is reading", async () => {
		const { write, runCommand } = createService();
		const path = write("home/new.csv");
		const list = write(`run/althing-copies/${process.ppid}`, `${locateCopy(path)}\0`);
		expect(await runCommand(["data.match", { path }])).toEqual(["new.csv"]);
		expect(await runCommand(["node.status", {}])).toEqual(["new.csv"]);
		rmSync(list);
		expect(await runCommand(["data.match", { path }])).toEqual([]);
	});

	it("has the node empty a removed dataset's copy, once no command holds it", async () => {
		const { root, write, register, runCommand } = createService();
		const [kept, held, free] = ["kept", "held", "free"].map((name) => write(`home/${name}.csv`)) as [
			string,
			string,
			string,
		];
		register(kept, held, free);
		await runCommand(...[kept, held, free].map((path): [string, object] => ["data.add", { path }]));
		const list = write(`run/althing-copies/${process.ppid}`, `${locateCopy(held)}\0`);
		const readCopies = () => [kept, held, free].map((path) => readFileSync(locateCopy(path), "utf8"));

		vi.useFakeTimers();
		onTestFinished(() => void vi.useRealTimers());
		const datasets = {
			paths: async () => ({ datasets: [{ name: "ward", paths: [locateCopy(kept)] }] }),
			onRemoved() {},
			latest: () => undefined,
		};
		await ServiceCopies.open({ directory: join(root, "var/lib/althing"), log: console as never }, datasets);
		expect(readCopies()).toEqual(["records", "records", ""]);
		rmSync(list);
		await vi.runAllTimersAsync();
		expect(readCopies()).toEqual(["records", "", ""]);
	});

	it("opens a path that the node has named only with the node's rights", async () => {
		const { root, write } = createService();
		chmodSync(root, 0o755);
		const dictionary = write(
			"dictionary.csv",
			"Variable / Field Name,Form Name,Field Type,Field Label\nid,a,text,Record\nage,a,text,Age\n",
		);
		const schema = schemaFrom({
			name: "ward",
			features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120] } } },
		});
		const path = write("ward.csv", "id,age\n1,40\n2,50\n");
		const readMapping = (isLocal: boolean) => {
			const withRights = borrowNodeRights({ dataDirectory: join(root, "var/lib/althing"), isLocal });
			return readMappingFile(dictionary, schema, { path, withRights, warn() {} });
		};

		await expect(readMapping(true)).resolves.toEqual({ ignore: ["id"] });
		await expect(readMapping(false)).rejects.toMatchObject({ code: "usage.invalid" });
		chmodSync(path, 0o600);
		await expect(readMapping(true)).rejects.toThrow(/permission|EACCES/i);
	});

	it("neither copies nor writes a file that the node's answer names", async () => {
		const { root, node, answers, write, register, runCommand } = createService();
		const path = write("etc/secret");
		answers["train.choices"] = { choices: { data: "ward" }, grownFile: path };
		register(path);
		expect(await runCommand(["train.choices", {}], ["train.start", { file: { path } }])).toEqual([]);

		answers["federation.charter"] = { version: "/../../etc/planted", charter: "00" };
		const directory = join(root, "exported");
		const { paths } = await exportCharter(node, { version: undefined, directory, replace: false });
		expect(paths.map(dirname)).toEqual([directory]);
	});
});
