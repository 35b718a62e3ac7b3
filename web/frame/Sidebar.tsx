/**
 * The sidebar: the organization, the role's pages and the signed-in user. It collapses into a menu on a
 * phone.
 */
import { useState } from "preact/hooks";
import { Status } from "../components/index.ts";
import { isDark, switchTheme } from "../components/theme.ts";
import { formatWords } from "../format.ts";
import { pageGroups } from "../pages/index.ts";
import { href } from "../route.ts";
import { connection } from "../rpc/events.ts";
import { useQuery } from "../rpc/hooks.ts";
import { may } from "../rpc/session.ts";
import type { SessionView } from "../rpc/types.ts";
import { signOut } from "./signIn.ts";

export function Sidebar(props: {
	readonly session: SessionView;
	readonly current: string;
	readonly onSkip: () => void;
}) {
	const [isOpen, setIsOpen] = useState(false);
	const node = useQuery("node.status", {}, { on: ["federation."] }).data;
	const groups = pageGroups
		.map(({ title, pages }) => ({ title, pages: pages.filter(({ needs }) => may(needs)) }))
		.filter(({ pages }) => pages.length > 0);
	return (
		<header class={isOpen ? "sidebar open" : "sidebar"}>
			<button type="button" class="skip" onClick={props.onSkip}>
				Skip to content
			</button>
			<div class="brand">
				<img src="/dashboard/icon.svg" alt="Althing" width={30} height={30} />
				<div>
					<strong>{node?.organization ?? "Althing"}</strong>
					<small class="muted">{node?.federation?.name}</small>
				</div>
				<button type="button" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
					Menu
				</button>
			</div>
			<nav aria-label="Pages">
				{groups.map(({ title, pages }) => (
					<div key={title}>
						{title && <small class="muted">{title}</small>}
						<ul aria-label={title}>
							{pages.map(({ path, title }) => (
								<li key={path}>
									<a
										href={href([path])}
										aria-current={path === props.current && "page"}
										onClick={() => setIsOpen(false)}
									>
										{title}
									</a>
								</li>
							))}
						</ul>
					</div>
				))}
			</nav>
			<Person session={props.session} />
		</header>
	);
}

function Person({ session }: { readonly session: SessionView }) {
	return (
		<div class="person">
			<div class="heading">
				<div>
					<strong title={session.actor}>{session.name}</strong>
					<div class="muted">{formatWords(session.role)}</div>
				</div>
				{connection.value === "live" && <Status tone="good">Live</Status>}
				{connection.value === "lost" && <Status tone="warning">Offline</Status>}
			</div>
			<div class="row">
				<button type="button" onClick={switchTheme}>
					{isDark.value ? "Light" : "Dark"} theme
				</button>
				<button type="button" onClick={() => signOut(session)}>
					Sign out
				</button>
			</div>
		</div>
	);
}
