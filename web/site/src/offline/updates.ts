/** The page's side of offline use: installs the service worker, and checks for new editions. */

import { getOwnEdition, hasServiceWorker, SITE_ROOT } from "./edition.js";
import { fetchEdition, fetchPublishedVersion, repairCachedCode } from "./server.js";

const CHECK_INTERVAL_MS = 10 * 60 * 1000;

/**
 * Have the site stored for offline use, and keep checking for updates. `onUpdate` is called once,
 * as soon as a reload would show another version than `ownVersion`.
 */
export async function watchForUpdates(ownVersion: string, onUpdate: () => void): Promise<void> {
  // On the first visit, storing the whole site must not compete with the download of Python.
  if (!hasServiceWorker()) await waitForPython();

  let isChecking = false;
  let hasUpdate = false;
  async function check(): Promise<void> {
    if (isChecking || hasUpdate) return;
    isChecking = true;
    hasUpdate = await prepareUpdate(ownVersion).catch(() => false);
    isChecking = false;
    if (hasUpdate) onUpdate();
  }
  setInterval(check, CHECK_INTERVAL_MS);
  addEventListener("online", check);
  document.addEventListener("visibilitychange", check);
  await check();
}

/** Wait until Python has loaded, or has failed to. */
function waitForPython(): Promise<void> {
  return new Promise((resolve) => {
    function check(): void {
      if (document.body.dataset.python !== "loading") resolve();
    }
    new MutationObserver(check).observe(document.body, { attributeFilter: ["data-python"] });
    setTimeout(check);
  });
}

/** Have the server's edition stored. Return whether a reload would now show another version. */
async function prepareUpdate(ownVersion: string): Promise<boolean> {
  const published = await fetchPublishedVersion();
  const serviceWorker = await installServiceWorker(published.version).catch(() => null);
  if (serviceWorker) {
    const storedVersion = await requestStoring(serviceWorker);
    return storedVersion !== null && storedVersion !== ownVersion;
  }
  if (published.edition !== getOwnEdition().name) {
    await fetchEdition(published.edition); // rejects while an upload is only half done
    return true;
  }
  await repairCachedCode();
  return false;
}

/**
 * Register the service worker for a version, wait for its installation, and return the active one.
 */
async function installServiceWorker(version: string): Promise<ServiceWorker | null> {
  const registration = await navigator.serviceWorker.register(`${SITE_ROOT}offline.js?${version}`);
  const newWorker = registration.installing ?? registration.waiting;
  while (newWorker && newWorker.state !== "activated" && newWorker.state !== "redundant") {
    await new Promise((resolve) =>
      newWorker.addEventListener("statechange", resolve, { once: true }),
    );
  }
  return registration.active;
}

/**
 * Ask the service worker to store the server's edition. Return the version that the next visit will
 * get, or null if that is unknown.
 */
function requestStoring(serviceWorker: ServiceWorker): Promise<string | null> {
  const channel = new MessageChannel();
  serviceWorker.postMessage(getOwnEdition().name, [channel.port2]);
  return new Promise((resolve) => {
    channel.port1.onmessage = (event) => resolve(event.data);
    // A browser may terminate a service worker at any time, and then no reply comes.
    setTimeout(() => resolve(null), CHECK_INTERVAL_MS);
  });
}
