/** Servers on loopback that alerts are sent to. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo, Server } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type CloudEvent, HTTP } from "cloudevents";
import { SMTPServer } from "smtp-server";
import { Webhook } from "standardwebhooks";
import { onTestFinished } from "vitest";
import type { Notification } from "#node/integrations/alerts/notification.ts";

export const CERTIFICATE = join(import.meta.dirname, "../../rpc/tls/localhost.crt");
export const KEY = join(import.meta.dirname, "../../rpc/tls/localhost.key");
export const SECRET = `whsec_${Buffer.alloc(32, 7).toString("base64")}`;
export const TRUSTED = { allowPrivate: true, certificateAuthority: CERTIFICATE };
const tls = { cert: readFileSync(CERTIFICATE), key: readFileSync(KEY) };

/** Until the test ends. @returns its port */
export async function listen(server: Server): Promise<number> {
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void server.close());
	return (server.address() as AddressInfo).port;
}

/** Takes what the libraries of Standard Webhooks and CloudEvents accept. Its route wants SECRET in the file `secret`. */
export async function webhookReceiver(name = "hook") {
	const receiver = {
		/** Undefined: it never answers. */
		status: (_event: Notification): number | undefined => 204,
		bodies: [] as string[],
		taken: [] as Notification[],
	};
	const server = createServer(tls, async (request, response) => {
		try {
			const body = await text(request);
			receiver.bodies.push(body);
			new Webhook(SECRET).verify(body, request.headers as Record<string, string>);
			const event = HTTP.toEvent({ headers: request.headers, body }) as CloudEvent<Notification>;
			event.validate();
			const status = receiver.status(event.data!);
			if (status === 204) receiver.taken.push(event.data!);
			if (status !== undefined) response.writeHead(status, { location: "/elsewhere" }).end();
		} catch {
			response.writeHead(401).end();
		}
	});
	const url = `https://127.0.0.1:${await listen(server)}/secret-path`;
	return Object.assign(receiver, { route: { name, kind: "webhook", url, secretFile: "secret", ...TRUSTED } });
}

/** It would take a login and mail without TLS too. */
export async function mailReceiver(options: ConstructorParameters<typeof SMTPServer>[0] = {}) {
	const mails: { text: string; secure: boolean }[] = [];
	const logins: unknown[] = [];
	const smtp = new SMTPServer({
		...tls,
		disableReverseLookup: true,
		allowInsecureAuth: true,
		onAuth({ username, password }, _session, done) {
			logins.push(username);
			done(password === SECRET ? null : new Error("wrong"), { user: username });
		},
		onRcptTo: ({ address }, _session, done) => done(address.startsWith("nobody") ? new Error(address) : null),
		async onData(stream, { secure }, done) {
			mails.push({ text: await text(stream), secure: secure === true });
			done();
		},
		...options,
	}).on("error", () => undefined);
	const route = {
		name: "mail",
		kind: "smtp",
		host: "127.0.0.1",
		port: await listen(smtp.server),
		from: "althing@example.org",
		to: ["olga@example.org"],
		login: { user: "olga", passwordFile: "secret" },
		...TRUSTED,
	};
	return { mails, logins, route };
}
