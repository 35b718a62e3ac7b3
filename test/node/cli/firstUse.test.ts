/** The ports of a second node on one machine, and messages that a new operator meets. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Session } from "#node/cli/common/session.ts";
import { fields } from "#node/cli/common/text.ts";
import type { EvaluateOptions } from "#node/cli/models/evaluateOptions.ts";
import { inStudy } from "#node/cli/models/federatedEvaluation.ts";
import { initialize } from "#node/cli/operations/initialize.ts";
import { checkServicePorts } from "#node/cli/operations/listenerChecks.ts";
import { checkLines } from "#node/cli/operations/reach.ts";
import { loadConfig } from "#node/config/loadConfig.ts";

let root: string;
beforeEach(async () => {
	root = await mkdtemp(join(tmpdir(), "althing-ports-"));
	vi.stubEnv("ALTHING_SYSTEM_ROOT", root);
	vi.stubEnv("HOME", root);
});
afterEach(async () => {
	vi.unstubAllEnvs();
	await rm(root, { recursive: true, force: true });
});

const SERVICE = ["run/systemd/system/any", "usr/lib/systemd/system/althing.service"];

it.each([
	{ files: [], name: "only", healthPort: 7421, hasUsualPeerPort: true },
	{ files: [".althing/node.yaml"], name: "second", healthPort: 0, hasUsualPeerPort: true },
	{ files: SERVICE, name: ".althing", healthPort: 0, hasUsualPeerPort: false },
	{
		files: [...SERVICE, ".althing/node.yaml"],
		name: "var/lib/althing",
		healthPort: 7421,
		hasUsualPeerPort: true,
	},
])(
	"gives the node in $name the health port $healthPort",
	{ tags: "slow" },
	async ({ files, name, ...ports }) => {
		for (const file of files) {
			await mkdir(dirname(join(root, file)), { recursive: true });
			await writeFile(join(root, file), "");
		}
		const made = await initialize({
			directory: join(root, name),
			organization: "A",
			passphrase: "correct horse",
		});
		const { health, network } = await loadConfig(made.configFile);
		expect({ healthPort: health.port, hasUsualPeerPort: network.listen[0]?.endsWith("/4001") }).toEqual(
			ports,
		);
	},
);

it.each([
	{ name: ".althing", settings: "", ports: ["4001", "7421"] },
	{ name: ".althing", settings: "health: {port: 0}\nnetwork: {listen: [/ip4/0.0.0.0/tcp/40010]}", ports: [] },
	{ name: "var/lib/althing", settings: "", ports: [] },
])("warns the node in $name of the service's ports $ports", async ({ name, settings, ports }) => {
	for (const file of [...SERVICE, "etc/althing/passphrase", `${name}/node.yaml`]) {
		await mkdir(dirname(join(root, file)), { recursive: true });
		await writeFile(join(root, file), `organization: {name: A}\n${settings}`, { mode: 0o600 });
	}
	const checks = await checkServicePorts(join(root, name));
	expect(checks.map(({ detail }) => /\d+/.exec(detail)?.[0])).toEqual(ports);
});

it("refuses an exact validation before it reads the file, and offers --epsilon", async () => {
	const call = vi.fn(async () => ({ rules: { privacyFloor: { requireDifferentialPrivacy: true } } }));
	const session = { client: async () => ({ call }) } as unknown as Session;
	const options = { exact: true, data: "absent.csv" } as EvaluateOptions;
	await expect(inStudy(session, "job", options, true)).rejects.toMatchObject({
		code: "job.below_privacy_floor",
		message: expect.stringContaining("--epsilon 2"),
	});
	expect(call.mock.calls).toEqual([["federation.show", {}]]);
});

it("does not wrap fields on a terminal without a size", () => {
	expect(fields([["log", "journalctl -u althing"]], 0)).toBe("log: journalctl -u althing");
});

it("prints a long remedy once", () => {
	const colors = { green: String, yellow: String, red: String, dim: String };
	const remedy = "Open the port. ".repeat(8);
	const checks = ["a", "b"].map((name) => ({ name, state: "failed" as const, detail: "closed", remedy }));
	const lines = checkLines(checks, colors as unknown as Session["out"]["colors"]);
	expect([lines[1]?.trim(), lines[3]?.trim()]).toEqual([remedy.trim(), 'See the advice under "a".']);
});
