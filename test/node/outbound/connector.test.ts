import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { createServer as createSecureServer } from "node:https";
import { createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { inspect, promisify } from "node:util";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { proxyChecks } from "#node/outbound/checks.ts";
import { Connector } from "#node/outbound/connector.ts";
import { fetchThrough } from "#node/outbound/http.ts";
import { listen } from "../integrations/alerts/receivers.ts";
import { AUTHORITY, certificateDirectory, identity, startProxy, TLS, walledConnector } from "./fixtures.ts";

const NEVER = new AbortController().signal;
const secure = (host: string, port = 443) => ({ host, port, usesProxy: true, tls: {} });
const failureOf = (work: Promise<unknown>) => work.then(() => "connected").catch((error) => error);

function echoServer(name?: string): Promise<number> {
	return listen(
		createSecureServer(identity(name), async (request, response) => {
			const { host, "proxy-authorization": login } = request.headers;
			response.end(JSON.stringify({ host, login, body: await text(request) }));
		}),
	);
}

describe("a proxy", () => {
	it.each(["http", "https"] as const)(
		"over %s resolves the name, and alone sees the login",
		async (scheme) => {
			const proxy = await startProxy({ "node.test:443": await echoServer() }, scheme);
			const { connector, dialed, resolve } = walledConnector({ HTTPS_PROXY: proxy.url });
			const answer = await fetchThrough(connector)("https://node.test/", { method: "POST", body: "hello" });
			expect(await answer.json()).toEqual({ host: "node.test", body: "hello" });
			expect([dialed, resolve.mock.calls]).toEqual([[proxy.port], []]);
			expect(inspect(connector, { depth: 9, showHidden: true })).not.toMatch(/olga|b2xnY/);
		},
	);

	it.each([
		["", "node.test", 407, "requires a login, and https_proxy has none"],
		["olga:hunter2@", "node.test", 407, "refused the Basic login in https_proxy"],
		[undefined, "other.test", 403, "does not allow"],
	])("refuses the login %j for %s, and nothing is dialed directly", async (login, host, status, reason) => {
		const proxy = await startProxy({});
		const url = login === undefined ? proxy.url : `${login}127.0.0.1:${proxy.port}`;
		const { connector, dialed, resolve } = walledConnector({
			https_proxy: url,
			HTTPS_PROXY: "socks://unused",
		});
		const error = await failureOf(connector.connect(secure(host), NEVER));
		expect(error).toMatchObject({ step: "proxy", host, status, proxy: `127.0.0.1:${proxy.port}` });
		expect(error.message).toContain(reason);
		expect(inspect(error, { depth: 9 })).not.toMatch(/olga|hunter2|b2xnY/);
		expect([dialed, resolve.mock.calls]).toEqual([[proxy.port], []]);
	});

	it("is the failing step if it is unknown, untrusted, silent or not HTTP", async () => {
		const deadline = new AbortController();
		const silent = await listen(createServer((socket) => socket.once("data", () => deadline.abort())));
		// Node.js reports a server that speaks before the request as a closed connection.
		const ssh = await listen(createServer((socket) => socket.once("data", () => socket.end("SSH-2.0\r\n"))));
		for (const [url, signal, expected] of [
			["http://proxy.test", NEVER, { systemCode: "ENOTFOUND" }],
			[(await startProxy({}, "https")).url, NEVER, { systemCode: "UNABLE_TO_VERIFY_LEAF_SIGNATURE" }],
			[`127.0.0.1:${silent}`, deadline.signal, { isTimeout: true }],
			[`127.0.0.1:${ssh}`, NEVER, { reason: expect.stringContaining("not HTTP") }],
		] as const) {
			const { connector } = walledConnector({ HTTPS_PROXY: url }, []);
			const error = await failureOf(connector.connect(secure("node.test"), signal));
			expect(error).toMatchObject({ step: "proxy", ...expected });
		}
	});

	it("never receives a host name that would add a header", async () => {
		const { connector, dialed } = walledConnector({ HTTPS_PROXY: (await startProxy({})).url });
		await expect(connector.connect(secure("a\r\nx: y"), NEVER)).rejects.toThrow("host name is not valid");
		expect(dialed).toEqual([]);
	});

	it.each([
		"socks5://olga:hunter2@proxy.test:1080",
		"http://olga:hunter2@",
		"http://olga:hunter2@proxy.test:99999",
		"http://olga:12/hunter2@proxy.test",
		"http://olga:12#hunter2@proxy.test",
		"http://olga:hunter2%zz@proxy.test",
	])("is refused as %s, without quoting it", async (HTTPS_PROXY) => {
		const error = await failureOf(Connector.open(".", {}, { HTTPS_PROXY }));
		expect(error).toMatchObject({ code: "config.bad_proxy", facts: { variable: "HTTPS_PROXY" } });
		expect(inspect(error, { depth: 9 })).not.toMatch(/olga|hunter2/);
	});
});

it.each([
	[{}, undefined, ""],
	[{ HTTP_PROXY: "olga:hunter2@a.test:1" }, "warning", "HTTP_PROXY is ignored"],
	[{ all_proxy: "socks5://a.test:1" }, "warning", "all_proxy is ignored"],
	[{ https_proxy: "a.test:1", HTTPS_PROXY: "olga:hunter2@b.test:1" }, "warning", "HTTPS_PROXY is ignored"],
	[{ https_proxy: "a.test:1", HTTPS_PROXY: "a.test:1", HTTP_PROXY: "b.test:1" }, "ok", "a.test:1 is set"],
])("doctor says which proxy %j selects", (environment, state, detail) => {
	const [check] = proxyChecks(new Connector({ environment }));
	expect([check?.state, check?.detail ?? ""]).toEqual([state, expect.stringContaining(detail)]);
	expect(inspect(check)).not.toMatch(/olga|hunter2/);
});

describe("NO_PROXY", () => {
	const withList = (NO_PROXY: string) =>
		new Connector({ environment: { HTTPS_PROXY: "proxy.test:1", NO_PROXY } });

	it.each([
		["a.test, *", "b.test 10.0.0.1", ""],
		["A.test", "a.test x.a.test X.A.TEST.", "xa.test a.test.x"],
		[".a.test *.b.test", "a.test x.a.test x.b.test", "xb.test"],
		["a.test:443,b.test:8443,[fd00::1]:443", "a.test fd00::1", "b.test"],
		["10.0.0.0/9,192.168.*,fd00::/8,::1", "10.127.0.1 192.168.9.9 fd12::1 0:0::1", "10.128.0.1 10.a.test"],
		["169.254/16,192.168.", "169.254.9.9 192.168.9.9", "169.255.0.1 192.169.0.1"],
		["a.test;b.test", "a.test b.test", "c.test"],
		["<local>,0.1", "mlflow", "a.test 10.0.0.1 ::1"],
	])("%j lists %j and not %j", (list, direct, proxied) => {
		const hosts = `${direct} ${proxied}`.trim().split(" ");
		const connector = withList(list);
		expect(hosts.filter((host) => connector.proxyFor(secure(host)) === undefined).join(" ")).toBe(direct);
	});

	it.each(["10.0.0.0/33", "http://olga:hunter2@a.test", "*a.test", "/var/run/docker.sock"])(
		"warns of %s without quoting it, and keeps the other entries",
		(entry) => {
			const connector = withList(`ok.test,${entry},b.test`);
			const routes = ["ok.test", "a.test", "b.test"].map((host) => connector.proxyFor(secure(host)));
			expect(routes).toEqual([undefined, "proxy.test:1", undefined]);
			const [, check] = proxyChecks(connector);
			expect(check).toMatchObject({
				state: "warning",
				detail: expect.stringMatching(/: entry 2 of NO_PROXY$/),
			});
			expect(inspect(check)).not.toContain(entry);
		},
	);

	it("has no effect without a proxy", () => {
		expect(proxyChecks(new Connector({ environment: { NO_PROXY: "*a.test" } }))).toEqual([]);
	});
});

describe("a server's certificate", () => {
	it.each([
		["first", "node.test", [], "UNABLE_TO_VERIFY_LEAF_SIGNATURE"],
		["first", "other.test", [AUTHORITY], "ERR_TLS_CERT_ALTNAME_INVALID"],
		// The certificate is valid for the proxy's address, which must not count.
		["first", "127.0.0.2", [AUTHORITY], "ERR_TLS_CERT_ALTNAME_INVALID"],
		["expired", "node.test", [AUTHORITY], "CERT_HAS_EXPIRED"],
	])("%s is refused for %s, whatever the environment says", async (name, host, authorities, systemCode) => {
		vi.stubEnv("NODE_TLS_REJECT_UNAUTHORIZED", "0");
		onTestFinished(() => void vi.unstubAllEnvs());
		const proxy = await startProxy({ [`${host}:443`]: await echoServer(name) });
		const { connector } = walledConnector({ HTTPS_PROXY: proxy.url }, authorities);
		expect(await failureOf(connector.connect(secure(host), NEVER))).toMatchObject({
			step: "tls",
			systemCode,
		});
	});

	it("is trusted through a configured file, which must be whole", async () => {
		const connector = await Connector.open(TLS, { certificateAuthorities: ["authority.crt"] }, {});
		expect((await fetchThrough(connector)(`https://127.0.0.1:${await echoServer()}`)).ok).toBe(true);
		const { directory } = await certificateDirectory();
		await writeFile(join(directory, "cut.pem"), AUTHORITY + AUTHORITY.slice(0, 200));
		const open = (file: string) => Connector.open(directory, { certificateAuthorities: [file] }, {});
		await expect(open("cut.pem")).rejects.toThrow("damaged certificate (number 2)");
		await expect(open("node.key")).rejects.toThrow("contains no PEM certificate");
		await expect(open("absent.pem")).rejects.toThrow("ENOENT");
	});

	// SSL_CERT_FILE is where OpenSSL looks for the system's authorities.
	it.each(process.platform === "linux" ? ["NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE"] : ["NODE_EXTRA_CA_CERTS"])(
		"is trusted through %s",
		{ tags: "slow" },
		async (variable) => {
			const script = `
				const { Connector } = await import(${JSON.stringify(join(TLS, "../../../../node/outbound/connector.ts"))});
				const target = ${JSON.stringify(secure("127.0.0.1", await echoServer()))};
				const socket = await new Connector().connect(target, new AbortController().signal);
				process.stdout.write(String(socket.destroy().authorized));`;
			const env = { [variable]: join(TLS, "authority.crt") };
			const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", script], {
				env,
			});
			expect(stdout).toBe("true");
		},
	);
});

it("names the failing step of a direct connection", async () => {
	const { connector } = walledConnector({});
	const server = createServer((socket) => socket.resume().end("HTTP/1.1 400 Bad Request\r\n\r\n"));
	const target = secure("127.0.0.1", await listen(server));
	expect(await failureOf(connector.connect(secure("node.test"), NEVER))).toMatchObject({ step: "dns" });
	expect((await failureOf(connector.connect(target, NEVER))).message).toContain("does not serve TLS");
	server.close();
	expect(await failureOf(connector.connect(target, NEVER))).toMatchObject({ step: "tcp", proxy: undefined });
});
