import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { filesOnHub } from "../../../node/encoders/hub.ts";
import { Connector } from "../../../node/outbound/connector.ts";

const COMMIT = "c".repeat(40);

async function serve(listener: RequestListener): Promise<string> {
	const server = createServer(listener).listen(0, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const filesAt = (endpoint: string) =>
	filesOnHub("acme/words", new Connector(), { HF_ENDPOINT: `${endpoint}/`, HF_TOKEN: "secret" });

it("reads one commit, and shows the token only to the hub", async () => {
	const seen: string[] = [];
	const storage = await serve(({ url, headers }, response) => {
		seen.push(`${url} ${headers.authorization}`);
		response.end("weights");
	});
	const read = filesAt(
		await serve(({ url, headers }, response) => {
			seen.push(`${url} ${headers.authorization}`);
			const status = url!.endsWith(".onnx") ? 302 : 404;
			response.writeHead(status, { "x-repo-commit": COMMIT, location: `${storage}/blob` }).end();
		}),
	);

	expect(await read("absent.json")).toBeUndefined();
	expect(String(await read("model.onnx"))).toBe("weights");
	expect(seen).toEqual([
		"/acme/words/resolve/main/absent.json Bearer secret",
		`/acme/words/resolve/${COMMIT}/model.onnx Bearer secret`,
		"/blob undefined",
	]);
});

it.each<[string, RequestListener]>([
	["status 401", (_, response) => response.writeHead(401).end()],
	["too often", (_, response) => response.writeHead(302, { location: "/again" }).end()],
	["https://", (_, response) => response.writeHead(302, { location: "ftp://127.0.0.1/file" }).end()],
	[
		"broke off",
		(_, response) => response.writeHead(200, { "content-length": 9 }).write("half", () => response.destroy()),
	],
])("reports a failed download: %s", async (message, listener) => {
	await expect(filesAt(await serve(listener))("model.onnx")).rejects.toMatchObject({
		code: "encoder.download_failed",
		message: expect.stringContaining(message),
	});
});
