export { directoryFiles, loadAuthority, type PemFiles, saveAuthority, saveCertificate } from './directory.ts';
export {
  type Certificate,
  type CertificateRequest,
  createAuthority,
  issueCertificate,
  nodeNameOf,
} from './issue.ts';
export {
  type LocalSecurity,
  localSecurityDirectory,
  loopbackHosts,
  prepareLocalCertificates,
  prepareLocalPassword,
  prepareLocalSecurity,
} from './local-security.ts';
