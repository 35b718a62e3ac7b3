import { chmod, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { main } from "#node/cli/main.ts";
import { initialize } from "#node/cli/operations/initialize.ts";
import { nodeConfigSchema } from "#node/config/schema.ts";
import { type RelayFlags, relayContact, runRelay } from "#node/relay/run.ts";
import { FEDERATION, peerOf } from "../network/fixtures.ts";

const PUBLIC = "/dns4/relay.example.org/tcp/443/wss";

async function directory(): Promise<string> {
	const path = await mkdtemp(join(tmpdir(), "relay-"));
	onTestFinished(() => rm(path, { recursive: true }));
	return path;
}

describe("althing relay", () => {
	it("prints the same address every time, and stores only its key", async () => {
		const path = await directory();
		const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
		onTestFinished(() => write.mockRestore());
		expect(await main(["--data-dir", path, "relay", "--announce", PUBLIC, "--print-address"])).toBe(0);
		const { peer } = await relayContact(path, { announce: [PUBLIC] });
		expect(write.mock.calls).toEqual([[`${PUBLIC}/p2p/${peer}\n`]]);
		expect(await readdir(path)).toEqual(["relay.key"]);
	});

	it("refuses a key that is damaged or open to others, and leaves it as it is", async () => {
		const path = await directory();
		const key = join(path, "relay.key");
		await writeFile(key, "short", { mode: 0o600 });
		await expect(relayContact(path, { announce: [PUBLIC] })).rejects.toMatchObject({
			code: "keystore.bad_relay_key",
		});
		await chmod(key, 0o644);
		await expect(relayContact(path, { announce: [PUBLIC] })).rejects.toMatchObject({
			code: "keystore.permissions",
		});
		expect(await readFile(key, "utf8")).toBe("short");
	});

	it("prints no address that members cannot dial", async () => {
		await expect(relayContact(await directory(), {})).rejects.toThrow(/Add --announce/);
	});

	it("listens as it announces, unless --listen is given", async () => {
		await expect(runRelay(await directory(), { federation: FEDERATION, announce: [PUBLIC] })).rejects.toThrow(
			"Listening on /ip4/0.0.0.0/tcp/443/wss needs --certificate and --key",
		);
	});

	it.each<[RelayFlags, RegExp]>([
		[{ federation: FEDERATION.slice(1) }, /--print-address/],
		[{ listen: ["localhost:443"] }, /is not an address/],
		[{ announce: ["/ip4/0.0.0.0/tcp/443"] }, /members can dial/],
		[{ listen: ["/ip4/127.0.0.1/tcp/0/wss"] }, /needs --certificate and --key/],
		[{ certificate: "chain.pem", key: "key.pem" }, /need a --listen address/],
		[{ announce: [PUBLIC] }, /no --listen address accepts WebSockets/],
		[{ listen: ["/ip4/127.0.0.1/tcp/0/ws"], announce: ["/ip4/192.0.2.1/tcp/1"] }, /accepts plain TCP/],
		[{ only: ["Hospital A"] }, /not a peer id/],
		[{ healthPort: 65_536 }, /at most 65535/],
		[{ healthHost: "127.0.0.1" }, /and --health-port/],
		[{ healthHost: "everywhere", healthPort: 0 }, /needs an IP address/],
	])("refuses %j", async (flags, message) => {
		const usable = { federation: FEDERATION, listen: ["/ip4/127.0.0.1/tcp/0"] };
		await expect(runRelay(await directory(), { ...usable, ...flags })).rejects.toThrow(message);
	});
});

describe("a node's relay addresses", () => {
	const relay = `${PUBLIC}/p2p/${peerOf("r")}`;
	const parse = (use: string) =>
		nodeConfigSchema.safeParse({
			organization: { name: "A" },
			network: { listen: [], relay: { use: [use] } },
		});

	it("are accepted without a listen address", () => expect(parse(relay).success).toBe(true));

	it.each([PUBLIC, `${PUBLIC}/p2p/nobody`, `${relay}/p2p-circuit`])("refuse %s", async (address) => {
		expect(parse(address).success).toBe(false);
		const path = await directory();
		const options = { directory: path, organization: "A", passphrase: "unused", relay: [address] };
		await expect(initialize(options)).rejects.toThrow(/ends in its peer id/);
		expect(await readdir(path)).toEqual([]);
	});
});
