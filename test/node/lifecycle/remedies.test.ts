/** Each test makes a mistake in a node's files or settings, follows the remedy in the error, and checks that it works. */
import {
	chmodSync,
	chownSync,
	lchownSync,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	renameSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ServiceAccess } from "#node/cli/common/serviceClient.ts";
import { requestIds } from "#node/cli/federation/requestNames.ts";
import { buildNetworkSection } from "#node/cli/setup/network.ts";
import { checkProxyExceptions } from "#node/cli/setup/serviceFiles.ts";
import { parseConfig } from "#node/config/loadConfig.ts";
import { widenedPolicy } from "#node/config/widening.ts";
import { refuseOpenToOthers } from "#node/keystore/permissions.ts";
import { claimDataDirectory } from "#node/lifecycle/dataDirectory.ts";
import { stubSession } from "../cli/stubSession.ts";
import { provoke } from "../provokedError.ts";

const SLOW = { tags: ["slow"] };
const SERVICE_UID = 10001;
const IS_ROOT = process.geteuid?.() === 0;

function createFolder(): string {
	const folder = mkdtempSync(join(tmpdir(), "althing-remedy-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	return folder;
}

function actAs(uid: number): void {
	const spy = vi.spyOn(process as Required<typeof process>, "geteuid").mockReturnValue(uid);
	onTestFinished(() => spy.mockRestore());
}

describe("the flags of althing setup", SLOW, () => {
	const build = (flags: object) => buildNetworkSection(flags, false);

	it("take the example of a public address in place of a URL", async () => {
		const message = await provoke("usage.invalid", () =>
			build({ publicAddress: "https://node.example.org" }),
		);
		expect(build({ publicAddress: message.match(/[\w.]+:\d+/) }).announce).toHaveLength(1);
	});

	it("take a certificate with its key", async () => {
		(await provoke("usage.invalid", () => build({ certificate: "/a.pem" }))).find("--key");
		expect(build({ certificate: "/a.pem", key: "/b.pem" }).webSocket?.tls.key).toBe("/b.pem");
	});

	it("take either --no-listen or a public address", async () => {
		const publicAddress = "node.example.org";
		(await provoke("usage.invalid", () => build({ listen: false, publicAddress }))).find("--no-listen");
		expect(build({ listen: false })).toEqual({ listen: [] });
		expect(build({ publicAddress }).announce).toHaveLength(1);
	});

	it("take the example of proxy exceptions in place of a URL", async () => {
		const message = await provoke("usage.invalid", () => checkProxyExceptions("https://example.org/path"));
		const example = message.match(/\S+,\S+\d/);
		expect(checkProxyExceptions(example)).toBe(example);
	});
});

describe("node.yaml", SLOW, () => {
	const ORGANIZATION = "organization: { name: Clinic }\n";

	it("takes a container whose command has the memory limit", async () => {
		const parse = (bundles: object) =>
			parseConfig(
				`${ORGANIZATION}bundles: ${JSON.stringify({ records: { ward: "/data/ward.csv" }, ...bundles })}`,
				"node.yaml",
			);
		const message = await provoke("config.invalid", () =>
			parse({ container: ["podman", "run", "image"], memoryMiB: 512 }),
		);
		message.find("bundles.memoryMiB");
		const container = ["podman", "run", "--memory=512m", "image"];
		expect(parse({ container }).bundles).toMatchObject({ container });
	});

	it("allows a technique that is added by hand to a file that the node cannot change", async () => {
		const folder = createFolder();
		const file = join(folder, "node.yaml");
		const writePolicy = (techniques: string) =>
			writeFileSync(file, `${ORGANIZATION}policy: { techniques: [${techniques}] }\n`);
		const widen = () => widenedPolicy(file, parseConfig(readFileSync(file, "utf8"), file), ["study"]);
		writePolicy("query");
		const widening = await widen();

		// Root may write anywhere.
		chmodSync(folder, 0o555);
		if (IS_ROOT) process.seteuid!(SERVICE_UID);
		const message = await provoke("config.unwritable", () => widening!.save()).finally(() => {
			if (IS_ROOT) process.seteuid!(0);
			chmodSync(folder, 0o700);
		});

		message.find("policy.techniques");
		writePolicy(`query, ${message.find("study")}`);
		expect(await widen()).toBeUndefined();
	});
});

describe("another user's files", SLOW, () => {
	it.each([
		["keystore.permissions", refuseOpenToOthers],
		["lifecycle.data_directory", claimDataDirectory],
	])("open for the owner that %s names", async (code, open) => {
		const folder = createFolder();
		if (IS_ROOT) chownSync(folder, SERVICE_UID, SERVICE_UID);
		actAs(statSync(folder).uid + 1);
		const message = await provoke(code, () => open(folder));
		actAs(Number(message.match(/(?<=belongs to user )\d+/)));
		await expect(open(folder)).resolves.toBeOneOf([undefined, folder]);
	});
});

describe.skipIf(!IS_ROOT)("root", SLOW, () => {
	it("claims a data directory once another user's link is removed", async () => {
		const link = join(createFolder(), "node");
		symlinkSync(createFolder(), link);
		lchownSync(link, SERVICE_UID, SERVICE_UID);
		const message = await provoke("lifecycle.data_directory", () => claimDataDirectory(link));
		rmSync(message.find(link));
		expect(await claimDataDirectory(link)).toBe(link);
	});

	it("hands the service a folder of records that was moved to where its user may read it", async () => {
		const root = createFolder();
		chmodSync(root, 0o755);
		vi.stubEnv("ALTHING_SYSTEM_ROOT", root);
		onTestFinished(() => void vi.unstubAllEnvs());
		const lock = join(root, "var/lib/althing/daemon.lock");
		mkdirSync(dirname(lock), { recursive: true });
		writeFileSync(lock, JSON.stringify({ pid: process.pid }));
		for (const path of [lock, dirname(lock)]) chownSync(path, SERVICE_UID, SERVICE_UID);
		const client = await new ServiceAccess({ alwaysNote() {} }).wrap({
			call: async (method: string, params: object) => (method === "data.paths" ? { datasets: [] } : params),
		} as never);
		const add = (path: string) => client.call("data.add", { path } as never);

		const hidden = join(root, "home/visits");
		mkdirSync(hidden, { recursive: true, mode: 0o700 });
		const message = await provoke("usage.hidden_from_service", () => add(hidden));
		const moved = join(root, message.match(/\/srv\/\w+/), "visits");
		mkdirSync(dirname(moved), { recursive: true });
		renameSync(hidden, moved);
		chownSync(moved, SERVICE_UID, SERVICE_UID);
		expect(await add(moved)).toEqual({ path: moved });
	});
});

describe("a request to expel one of two members of the same name", SLOW, () => {
	it("is selected by its ID", async () => {
		const requestId = "ab".repeat(32);
		const members = ["first", "second"].map((peer) => ({ peer, organization: "Twin", connected: true }));
		const pending = [{ requestId, kind: "expel", subject: "first", requestedAt: "2026-01-02T03:04:05.000Z" }];
		const { session } = stubSession({ "federation.show": () => ({ members, pending }) });
		const message = await provoke("usage.ambiguous_name", () =>
			requestIds(session, ["expel Twin"], undefined),
		);
		message.findCommand("federation pending");
		expect(await requestIds(session, [requestId.slice(0, 12)], undefined)).toEqual([requestId.slice(0, 12)]);
	});
});
