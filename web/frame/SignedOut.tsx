/** The page without a session: the reason, and the ways to sign in. */
import { Code, Failure, Field, Loaded, Page } from "../components/index.ts";
import { send } from "../rpc/call.ts";
import { useAction, useLive } from "../rpc/hooks.ts";
import type { SignInMethods } from "../rpc/types.ts";
import { goToProvider } from "./provider.ts";
import { signInWithToken } from "./signIn.ts";

export function SignedOut({ reason }: { readonly reason: string }) {
	const methods = useLive<SignInMethods>(
		"sign-in",
		async (signal) => (await send("/dashboard/sign-in", { signal })).json(),
		{ once: true },
	);
	return (
		<main class="card signed-out">
			<Page title="Sign in">
				<p role="alert">{reason}</p>
				<Loaded query={methods}>
					{({ provider, token }) => (
						<>
							{provider && <ProviderButton />}
							{token && <TokenForm />}
						</>
					)}
				</Loaded>
				<p class="muted">You can get a sign-in link by running this command in a terminal:</p>
				<Code>althing dashboard</Code>
			</Page>
		</main>
	);
}

function ProviderButton() {
	const { run, error } = useAction(goToProvider);
	return (
		<>
			<button type="button" class="primary" onClick={() => run()}>
				Sign in with your organization
			</button>
			<Failure error={error} />
		</>
	);
}

function TokenForm() {
	const { run, isBusy, error } = useAction(signInWithToken);
	function submit(event: Event & { readonly currentTarget: HTMLFormElement }): void {
		event.preventDefault();
		void run(String(new FormData(event.currentTarget).get("token")).trim());
	}
	return (
		<form class="stack" method="post" onSubmit={submit}>
			<Field label="Access token" hint="Ask your administrator for a personal token." error={error?.message}>
				<input
					name="token"
					type="password"
					autocomplete="current-password"
					required
					// Other characters cannot be sent in a header.
					pattern="\s*[!-~]+\s*"
					title="Paste only the token, which begins with althing_"
				/>
			</Field>
			<div class="row">
				<button type="submit" class="primary" aria-disabled={isBusy}>
					Sign in
				</button>
			</div>
		</form>
	);
}
