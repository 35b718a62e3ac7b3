/** The webhook route: a CloudEvent in structured mode, with a Standard Webhooks HMAC signature. */
import { createHmac } from "node:crypto";
import type { RouteOf } from "#node/config/alerts.ts";
import { badFile, readSecret } from "#node/outbound/secrets.ts";
import { sendHttp } from "../../outbound/http.ts";
import { cloudEventOf, idOf } from "../notification.ts";
import { requireAccepted, type Transport } from "./transport.ts";

/** 24 to 64 bytes. */
const SECRET = /^whsec_([A-Za-z0-9+/]{32,86}={0,2})$/;

export function webhook(route: RouteOf<"webhook">): Transport {
	return {
		message(notification) {
			const [id, body] = [idOf(notification), cloudEventOf(notification)];
			return {
				body,
				async send(outbound) {
					const keys = await readKeys(outbound.directory, route.secretFile);
					const timestamp = `${Math.floor(Date.now() / 1000)}`;
					const sign = (key: Buffer) =>
						createHmac("sha256", key).update(`${id}.${timestamp}.${body}`).digest("base64");
					const headers = {
						"content-type": "application/cloudevents+json; charset=utf-8",
						"webhook-id": id,
						"webhook-timestamp": timestamp,
						"webhook-signature": keys.map((key) => `v1,${sign(key)}`).join(" "),
					};
					requireAccepted(await sendHttp(route, { method: "POST", url: route.url, headers, body }, outbound));
				},
			};
		},
	};
}

async function readKeys(directory: string, file: string): Promise<Buffer[]> {
	return (await readSecret(directory, file))
		.trim()
		.split(/\s+/)
		.map((secret) => {
			const encoded = SECRET.exec(secret)?.[1];
			if (encoded !== undefined) return Buffer.from(encoded, "base64");
			throw badFile(
				file,
				"does not contain a signing secret. Generate one with: echo whsec_$(head -c 32 /dev/urandom | base64)",
			);
		});
}
