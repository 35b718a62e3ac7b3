import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { findDefaultDataDirectory, suggestService } from "#node/cli/common/service.ts";
import { buildNetworkSection, chooseOwnPort, requireSameSettings } from "#node/cli/setup/network.ts";
import { listNextSteps } from "#node/cli/setup/result.ts";
import { checkProxyExceptions, checkProxyUrl } from "#node/cli/setup/serviceFiles.ts";
import { parseConfig } from "#node/config/loadConfig.ts";

describe("the addresses of althing setup", () => {
	it.each([
		[{}, {}],
		[{ listen: false as const }, { listen: [] }],
		[{ listen: "65535" }, { listen: ["/ip4/0.0.0.0/tcp/65535"] }],
		[{ listen: "[::]:1" }, { listen: ["/ip6/::/tcp/1"] }],
		[{ publicAddress: "node.example.org" }, { announce: ["/dns4/node.example.org/tcp/4001"] }],
		[
			{ listen: "10.0.0.5:4100", publicAddress: "2001:db8::1" },
			{ listen: ["/ip4/10.0.0.5/tcp/4100"], announce: ["/ip6/2001:db8::1/tcp/4100"] },
		],
		[
			{ certificate: "/a.pem", key: "/b.pem", publicAddress: "192.0.2.1:8443" },
			{
				listen: [],
				announce: ["/ip4/192.0.2.1/tcp/8443/wss"],
				webSocket: { listen: ["/ip4/0.0.0.0/tcp/443/wss"], tls: { certificate: "/a.pem", key: "/b.pem" } },
			},
		],
	])("turns %j into its section", (flags, section) => {
		expect(buildNetworkSection(flags, false)).toEqual(section);
	});

	it.each([
		...["0", "65536", "", "node.example.org:4001", "10.0.0.256"].map((listen) => ({ listen })),
		...["0.0.0.0", "10.0.0.256", "https://node.example.org", "a/b", "a:0"].map((publicAddress) => ({
			publicAddress,
		})),
		{ certificate: "a.pem" },
		{ listen: false as const, publicAddress: "node.example.org" },
	])("refuses %j", (flags) => {
		expect(() => buildNetworkSection(flags, false)).toThrow(
			expect.objectContaining({ code: "usage.invalid" }),
		);
	});

	it("takes a renewed certificate without the port, but not with another one", () => {
		const files = { certificate: "/a.pem", key: "/b.pem" };
		const network = buildNetworkSection({ ...files, listen: "8443" }, false);
		const config = parseConfig(JSON.stringify({ organization: { name: "Clinic" }, network }), "node.yaml");
		const repeat = (listen?: string) => () =>
			requireSameSettings(config, { listen }, buildNetworkSection({ ...files, listen }, false), "node.yaml");

		expect(repeat()).not.toThrow();
		expect(repeat("443")).toThrow("network.webSocket.listen");
	});

	it("listens on the port of the public address beside the service, unless the service has it", async () => {
		expect(await chooseOwnPort({ publicAddress: "node.example.org:4100" }, 4200)).toBe(4100);
		expect(await chooseOwnPort({ publicAddress: "node.example.org:4001" }, 4200)).toBe(4200);
		expect(await chooseOwnPort({ publicAddress: "node.example.org" }, 4001)).not.toBe(4001);
		expect(buildNetworkSection({ listen: "10.0.0.5" }, false, 4200)).toEqual({
			listen: ["/ip4/10.0.0.5/tcp/4200"],
		});
	});

	it("lets no proxy setting add a line to the environment file", () => {
		expect(() => checkProxyUrl("http://proxy:3128\nNODE_OPTIONS=x")).toThrow("must be one URL");
		expect(() => checkProxyUrl("socks5://proxy:1080")).toThrow("http://");
		expect(checkProxyExceptions(".example.org,\n10.0.0.0/8")).toBe(".example.org,10.0.0.0/8");
	});
});

it.each([true, false])("ends with a new key only if one is needed (%s)", (needsNewKey) => {
	const steps = listNextSteps({ standing: "member", view: {} as never }, { isConnected: true, needsNewKey });
	// The command may also carry the node options of a CLI call that an earlier test file made.
	expect(steps.at(-1)!.command.includes("keys reshare --new-key")).toBe(needsNewKey);
});

describe("the default data directory", () => {
	afterEach(() => {
		vi.unstubAllEnvs();
		vi.restoreAllMocks();
	});

	const SYSTEMD = ["run/systemd/system/x", "usr/lib/systemd/system/althing.service"];
	const SERVICE = ["var/lib/althing/node.yaml", "etc/althing/passphrase"];

	function enterMachine(uid: number, files: readonly string[]): string {
		const root = mkdtempSync(join(tmpdir(), "althing-root-"));
		onTestFinished(() => rmSync(root, { recursive: true }));
		for (const file of files) {
			mkdirSync(dirname(join(root, file)), { recursive: true });
			writeFileSync(join(root, file), "");
		}
		vi.stubEnv("ALTHING_SYSTEM_ROOT", root).stubEnv("HOME", join(root, "home"));
		vi.spyOn(process as Required<typeof process>, "geteuid").mockReturnValue(uid);
		return root;
	}

	it.each([
		[0, [...SYSTEMD, ...SERVICE], "var/lib/althing"],
		[0, [...SYSTEMD, ...SERVICE, "home/.althing/node.yaml"], "home/.althing"],
		[0, SYSTEMD, "home/.althing"],
		[0, SERVICE, "home/.althing"],
		[1000, [...SYSTEMD, ...SERVICE], "home/.althing"],
	])("of user %i with %j is %s", (uid, files, expected) => {
		const root = enterMachine(uid, files);
		expect(findDefaultDataDirectory()).toBe(join(root, expected));
	});

	it("leads an ordinary user to sudo or a token", () => {
		enterMachine(1000, [...SYSTEMD, ...SERVICE]);
		expect(suggestService(findDefaultDataDirectory())).toContain("Run the command with sudo");
		expect(suggestService("/srv/another")).toBeUndefined();
	});
});
