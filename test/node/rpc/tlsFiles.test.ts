import { once } from "node:events";
import { join } from "node:path";
import { connect } from "node:tls";
import { expect, it, onTestFinished, vi } from "vitest";
import { AUTHORITY, certificateDirectory } from "../outbound/fixtures.ts";
import { silentLog, startHarness } from "./harness.ts";

it("serves a renewed certificate without a restart, and the previous one while the files do not match", async () => {
	vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
	onTestFinished(() => void vi.useRealTimers());
	const { directory, install, files } = await certificateDirectory();
	const tls = { certificate: join(directory, files.certificate), key: join(directory, files.key) };
	let logged = Promise.withResolvers<string>();
	const note = (_?: object, message = "") => void logged.resolve(message);
	const log = { ...silentLog, info: note, warn: note };
	const harness = await startHarness({ http: { host: "127.0.0.1", port: 0, tls }, log });
	onTestFinished(() => harness.stop());

	async function servedUntil(): Promise<string> {
		const port = Number(new URL(harness.server.addresses.url!).port);
		const socket = connect({ host: "127.0.0.1", port, ca: AUTHORITY });
		await once(socket, "secureConnect");
		const { valid_to } = socket.getPeerCertificate();
		socket.destroy();
		return valid_to;
	}
	async function renewed(certificate: string, key: string): Promise<string> {
		await install(certificate, key);
		logged = Promise.withResolvers();
		vi.advanceTimersByTime(10_000);
		return logged.promise;
	}

	expect(await renewed("renewed", "first")).toContain("unusable");
	expect(await servedUntil()).toContain("2120");
	expect(await renewed("renewed", "renewed")).toContain("renewed certificate");
	expect(await servedUntil()).toContain("2125");
});
