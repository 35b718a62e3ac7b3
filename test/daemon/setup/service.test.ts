/** `althing setup` as root beside an installed package, and root's commands after it. */

import { existsSync } from "node:fs";
import { mkdir, readdir, rm, stat, truncate } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { loadConfig } from "#node/config/loadConfig.ts";
import { identity } from "../../node/outbound/fixtures.ts";
import { createMachine, SERVICE_UID, SETUP, writeTable } from "./machine.ts";

describe.skipIf(process.geteuid?.() !== 0)("althing setup for the service", () => {
	it("finishes after a failed start, and then changes only what is asked", async () => {
		const machine = await createMachine(true);
		expect((await machine.run(["status"])).stderr).toContain("sudo althing setup");

		await machine.write("broken", "");
		expect(await machine.json(...SETUP)).toMatchObject({ exitCode: 1, code: "node.start_failed" });
		const readSecrets = () =>
			Promise.all(["etc/althing/passphrase", "var/lib/althing/keystore"].map(machine.read));
		const secrets = await readSecrets();
		expect(await stat(machine.at("etc/althing/passphrase"))).toMatchObject({ uid: 0, mode: 0o100600 });

		await rm(machine.at("broken"));
		expect(await machine.json(...SETUP)).toMatchObject({
			exitCode: 0,
			mode: "service",
			changes: ["started"],
		});
		const calls = await machine.read("calls");
		expect(calls).toMatch(/^enable\n/);
		expect(await machine.json(...SETUP)).toMatchObject({ exitCode: 0, changed: false, changes: [] });

		const other = await machine.write("other", "another passphrase");
		for (const [setting, ...args] of [
			["organization.name", "--organization", "Other"],
			["network.listen", "--no-listen"],
			["passphrase", "--passphrase-file", other],
		])
			expect(await machine.json("setup", ...args)).toMatchObject({ exitCode: 2, facts: { setting } });
		expect(await machine.read("calls")).toBe(calls);
		expect(await readSecrets()).toEqual(secrets);

		const url = "http://ann:secret@127.0.0.1:3128";
		const refused = await machine.json("setup", "--proxy", url);
		expect(refused).toMatchObject({ exitCode: 2 });
		expect(JSON.stringify(refused)).not.toContain("secret");
		await machine.write("etc/althing/environment", "TZ=UTC\nhttps_proxy=http://127.0.0.1:1\n");
		const withProxy = ["setup", "--proxy-file", await machine.write("proxy", `${url}\n`)];
		expect(await machine.json(...withProxy)).toMatchObject({ changes: ["proxy", "restarted"] });
		expect(await machine.read("etc/althing/environment")).toBe(`TZ=UTC\nHTTPS_PROXY=${url}\n`);
		expect(await machine.json(...withProxy)).toMatchObject({ changed: false });
	});

	it("lets root use the service with its private files, and leaves none of root's in the node", async () => {
		const machine = await createMachine(true);
		await machine.json(...SETUP);
		const table = await machine.write("home/patients.csv", writeTable());
		const trained = await machine.json("train", "patients.csv", "--label", "ill", "--epsilon", "4");
		expect(trained).toMatchObject({ exitCode: 0, stderr: expect.stringContaining("uses a copy") });
		expect(existsSync(machine.at("home/model/model.onnx"))).toBe(true);
		const copy = machine.at(`var/lib/althing-copies${table}`);
		expect(await stat(copy)).toMatchObject({ uid: 0, gid: SERVICE_UID, mode: 0o100660 });

		// A file that is not registered leaves no copy, and one that the service can read needs none.
		await machine.write("home/later.csv", writeTable());
		expect(await machine.json("model", "evaluate", trained.job, "--data", "later.csv")).toMatchObject({
			exitCode: 0,
		});
		expect(await readdir(machine.at(`var/lib/althing-copies${machine.at("home")}`))).toEqual([
			"patients.csv",
		]);
		const add = (name: string, path: string) =>
			machine.json("data", "add", name, path, "--schema", trained.dataset);
		const shared = await machine.write("srv/shared.csv", writeTable(), 0o644);
		expect(await add("shared", shared)).toMatchObject({ exitCode: 0, path: shared });

		await mkdir(machine.at("home/folder"));
		await truncate(await machine.write("home/large.csv", ""), 2 ** 30 + 1);
		for (const path of ["folder", "large.csv"])
			expect(await add("hidden", path)).toMatchObject({ code: "usage.hidden_from_service" });

		const variables = { ALTHING_NEW_PASSPHRASE: "a new passphrase" };
		expect(await machine.run(["passphrase", "change"], variables)).toMatchObject({ code: 0 });
		expect(await machine.read("etc/althing/passphrase")).toBe("a new passphrase\n");
		await machine.run(["stop"]);
		expect((await machine.run(["status"])).stderr).toContain("sudo althing start");
		expect((await machine.run(["start"])).stdout).toContain("as a system service");
		expect(await machine.listForeignFiles("var/lib/althing")).toEqual([]);

		// Root's own node keeps its precedence.
		await mkdir(machine.at("home/.althing"));
		expect((await machine.run(["status"])).stderr).toContain(machine.at("home/.althing"));
		expect((await machine.json("setup")).stderr).toContain("Root has a node of its own");
		await rm(machine.at("home/.althing"), { recursive: true });
	});

	it("keeps the default peer port from a node that a training creates, and from a public address", async () => {
		const machine = await createMachine(true);
		const own = ["--data-dir", machine.at("own")];
		const run = (...args: string[]) =>
			machine.run([...own, ...args], { ALTHING_PASSPHRASE: "only for this test" });
		const readNetwork = async () => (await loadConfig(machine.at("own/node.yaml"))).network;
		await run("train", "missing.csv", "--label", "y", "--epsilon", "1");
		const { listen } = await readNetwork();
		const port = listen[0]!.split("/").at(-1);
		expect(port).not.toBe("4001");

		const setup = ["setup", "--organization", "Clinic", "--public-address", "127.0.0.1", "--json"];
		try {
			expect(JSON.parse((await run(...setup)).stdout)).toMatchObject({
				changes: ["configuration", "started"],
			});
			expect(await readNetwork()).toMatchObject({ listen, announce: [`/ip4/127.0.0.1/tcp/${port}`] });
			expect(JSON.parse((await run(...setup)).stdout)).toMatchObject({ changed: false });
			const { screen } = await machine.converse([...own, "data", "ls"], []);
			expect(screen).toContain(`with: althing ${own.join(" ")}`);
		} finally {
			await run("stop");
		}
	});

	it("installs the certificate and the drop-in for port 443, once they are valid", async () => {
		const machine = await createMachine(true);
		await machine.write("broken", "");
		const setUpWith = async (name: string) =>
			machine.json(
				...["setup", "--organization", "Clinic", "--generate-passphrase", "--listen", "127.0.0.1"],
				...["--certificate", await machine.write("home/node.crt", String(identity(name).cert))],
				...["--key", await machine.write("home/node.key", String(identity(name).key))],
			);
		expect(await setUpWith("expired")).toMatchObject({ code: "network.bad_certificate" });
		expect(await readdir(machine.at("etc/althing"))).toEqual([]);

		expect(await setUpWith("first")).toMatchObject({ code: "node.start_failed" });
		expect(await machine.read("var/lib/althing/node.yaml")).toContain("/ip4/127.0.0.1/tcp/443/wss");
		expect(await machine.read("etc/systemd/system/althing.service.d/443.conf")).toContain(
			"CAP_NET_BIND_SERVICE",
		);
		expect(await stat(machine.at("etc/althing/tls/privkey.pem"))).toMatchObject({
			gid: SERVICE_UID,
			mode: 0o100640,
		});
	});
});
