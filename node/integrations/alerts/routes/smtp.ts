/**
 * The email route. No password or message is sent until TLS is established and the server's certificate is
 * verified.
 */
import { createTransport } from "nodemailer";
import MailComposer from "nodemailer/lib/mail-composer";
import { AlthingError } from "#crypto/error.ts";
import { portOf, type RouteOf } from "#node/config/alerts.ts";
import { readSecret } from "#node/outbound/secrets.ts";
import { type Outbound, withConnection } from "../../outbound/connection.ts";
import { idOf, type Notification, timeOf } from "../notification.ts";
import type { Transport } from "./transport.ts";

export function smtp(route: RouteOf<"smtp">): Transport {
	return {
		async message(notification) {
			const body = await compose(route, notification);
			return { body, send: (outbound) => submit(route, body, outbound) };
		},
	};
}

async function compose({ from, to }: RouteOf<"smtp">, notification: Notification): Promise<string> {
	const { alert, rule, state, severity, summary, remedy, organization, node, labels, entry } = notification;
	const isFiring = state === "firing";
	const messageId = (of: Notification) => `<${idOf(of)}@${from.split("@")[1]}>`;
	const { firedAt: fired, resolvedAt: resolved } = notification;
	const facts = Object.entries({ alert, rule, fired, resolved, ...labels, entry, organization, node })
		.filter(([, value]) => value !== undefined)
		.map(([name, value]) => `${name}: ${value}`);
	const mail = new MailComposer({
		from,
		to,
		subject: `[Althing ${isFiring ? severity : state}] ${organization}: ${summary}`,
		date: new Date(timeOf(notification)),
		messageId: messageId(notification),
		...(!isFiring && { inReplyTo: messageId({ ...notification, state: "firing" }) }),
		headers: { "Auto-Submitted": "auto-generated" },
		text: [
			...(isFiring ? [summary, remedy] : [`Resolved: ${summary}`]),
			"",
			...facts,
			"",
			"Names are not sent. The dashboard and `althing alert list` show them.",
		].join("\r\n"),
	});
	return (await mail.compile().build()).toString();
}

async function submit(route: RouteOf<"smtp">, raw: string, outbound: Outbound): Promise<void> {
	const { host, security, login, from, to } = route;
	const port = portOf(route);
	const auth = login && { user: login.user, pass: await readSecret(outbound.directory, login.passwordFile) };
	const secure = security === "tls";
	const { rejected } = await withConnection({ ...route, port }, outbound, (connection, tlsOptions) =>
		createTransport({
			host,
			port,
			connection,
			tls: tlsOptions(),
			secure,
			secured: secure,
			requireTLS: true,
			...(auth && { auth }),
		})
			.sendMail({ envelope: { from, to }, raw })
			.catch(explain),
	);
	// Further attempts would flood the other recipients.
	if (rejected.length > 0)
		throw new AlthingError(
			"egress.rejected",
			`The mail server refused ${rejected.length} of ${to.length} recipients.`,
		);
}

/** Converts an SMTP error, omitting the server's message because it names mailboxes. */
function explain(error: Error & { code?: string; responseCode?: number }): never {
	const { code, responseCode, message } = error;
	if (code === "ETLS" || (code === "ESOCKET" && /certificate/i.test(message)))
		throw new AlthingError(
			"egress.no_tls",
			"Could not establish TLS with the mail server, so nothing was sent. Check its STARTTLS support, its certificate and certificateAuthority.",
		);
	if (responseCode === undefined) throw error;
	if (code === "EAUTH")
		throw new AlthingError("egress.bad_answer", `The mail server refused the login (${responseCode}).`);
	const isFinal = responseCode >= 500 && (code === "EENVELOPE" || code === "EMESSAGE");
	throw new AlthingError(
		isFinal ? "egress.rejected" : "egress.bad_answer",
		`The mail server answered ${responseCode}.`,
	);
}
