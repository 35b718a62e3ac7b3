/** `althing setup` in a terminal, without the system service. */
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { freePort } from "#node/network/freePort.ts";
import { createMachine } from "./machine.ts";

describe("althing setup for a user", () => {
	it("founds in a terminal, and joins once the founder can be reached", async () => {
		const [founder, joiner] = [await createMachine(), await createMachine()];
		const founded = await founder.converse(
			["setup"],
			[
				["Invitation file", "\r"],
				["organization's name", "Hospital A\r"],
				["to listen on", "70000\r"],
				["is not an address to listen on", `127.0.0.1:${await freePort()}\r`],
				["Public host name", "\r"],
				["Enter to generate one", "\r"],
			],
		);
		expect(founded, founded.screen).toMatchObject({ code: 0, unasked: [] });
		expect(founded.screen).toContain("Back it up now");
		expect(founded.screen).toContain("althing federation create NAME");
		expect((await stat(founder.at("home/.althing.passphrase"))).mode & 0o777).toBe(0o600);
		const secret = (await founder.read("home/.althing.passphrase")).trim();
		expect(secret).toHaveLength(32);
		expect(founded.screen + (await founder.read("home/.althing/node.log"))).not.toContain(secret);

		await founder.run(["federation", "create", "cardio", "--invite", "Hospital B"]);
		await founder.run(["stop"]);
		// The joiner is on the same machine, and may take the usual health port while the founder is stopped.
		const config = await founder.read("home/.althing/node.yaml");
		if (!/^health:/m.test(config))
			await founder.write("home/.althing/node.yaml", config.replace(/^network:/m, "health:\n  port: 0\n$&"));
		const ticket = founder.at("home/hospital-b.ticket");

		const declined = await joiner.converse(
			["setup"],
			[
				["Invitation file", `${ticket}\r`],
				["Ask to join under these rules?", "n"],
			],
		);
		expect(declined, declined.screen).toMatchObject({ code: 2, unasked: [] });
		expect(declined.screen).toContain("The rules, according to the inviter");
		expect(existsSync(joiner.at("home/.althing"))).toBe(false);

		const join = ["setup", "--ticket-file", ticket, "--generate-passphrase", "--no-listen"];
		expect(await joiner.json(...join, "--wait", "1")).toMatchObject({
			exitCode: 8,
			organization: "Hospital B",
			standing: "undelivered",
			failure: { code: "federation.unreachable" },
			reach: { connected: false },
		});

		// The stored passphrase starts the node without a prompt.
		const restarted = await founder.run(["start", "--detach"]);
		expect(restarted, restarted.stderr).toMatchObject({ code: 0 });
		expect(await joiner.json(...join)).toMatchObject({ exitCode: 0, standing: "candidate" });
		expect(await joiner.json(...join, "--wait-for-admission", "0.1")).toMatchObject({
			exitCode: 7,
			changed: false,
		});

		await founder.run(["federation", "approve", "Hospital B"]);
		expect(await joiner.json(...join, "--wait-for-admission", "60")).toMatchObject({
			exitCode: 0,
			changed: false,
			standing: "member",
			federation: "cardio",
			reach: { connected: true },
		});
	});

	it("names the node that a first training has created, and keeps its keys", async () => {
		const machine = await createMachine();
		const trained = await machine.converse(
			["train", "missing.csv", "--label", "y", "--epsilon", "1"],
			[["Enter to generate one", "\r"]],
		);
		expect(trained.screen).toContain("Back it up now");
		const keys = await machine.read("home/.althing/keystore");

		expect(await machine.json("setup", "--organization", "Clinic", "--loopback")).toMatchObject({
			exitCode: 0,
			organization: "Clinic",
			changes: ["configuration", "started"],
		});
		expect(await machine.read("home/.althing/keystore")).toBe(keys);
	});
});
