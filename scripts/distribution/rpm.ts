/** The `.rpm`, for RHEL and its relatives. A scriptlet's argument is the number of versions that will be installed after it. */
import type { Form } from "./form.ts";
import { buildPackage, findMissingNfpm } from "./linux/nfpm.ts";

export const rpm: Form = {
	findMissingTools: findMissingNfpm,

	build: (input) =>
		buildPackage(input, {
			name: "rpm",
			zshFolder: "/usr/share/zsh/site-functions",
			configure: (writeHook) => ({
				// The libraries are those that nativeFiles.ts allows. The scriptlets need the programs.
				depends: [
					"libc.so.6(GLIBC_2.28)(64bit)",
					"libstdc++.so.6(GLIBCXX_3.4.23)(64bit)",
					"libgcc_s.so.1()(64bit)",
					"libatomic.so.1()(64bit)",
					"/bin/sh",
					"/usr/sbin/useradd",
					"coreutils",
					"grep",
				],
				suggests: ["bubblewrap"],
				scripts: {
					preinstall: writeHook("pre", 'if [ "$1" = 1 ]; then before_install; else before_rpm_upgrade; fi'),
					postinstall: writeHook("post", "configure"),
					preremove: writeHook("preun", 'if [ "$1" = 0 ]; then before_removal; fi'),
					postremove: writeHook("postun", 'if [ "$1" = 0 ]; then after_removal; fi'),
				},
				rpm: {
					// The default is the name of this machine.
					buildhost: "localhost",
					compression: input.fast ? "gzip:1" : "gzip:6",
					// rpm removes the earlier version's files only after %post.
					scripts: { posttrans: writeHook("posttrans", "start_stopped_units") },
				},
			}),
		}),
};
