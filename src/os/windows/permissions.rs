//! Maps Unix modes to access control lists (ACLs).

use std::fs::{self, File};
use std::io;
use std::os::windows::fs::OpenOptionsExt;
use std::path::Path;

use windows_permissions::constants::SeObjectType::{SE_FILE_OBJECT, SE_KERNEL_OBJECT};
use windows_permissions::constants::{AceType, SecurityInformation};
use windows_permissions::utilities::current_process_sid;
use windows_permissions::wrappers::{
    ConvertSecurityDescriptorToStringSecurityDescriptor, GetSecurityInfo, SetSecurityInfo,
};
use windows_permissions::{Acl, LocalBox, SecurityDescriptor};

use super::files::{open_with_access, shell_quote};
use super::process::login_name;
use crate::os::{PRIVATE_MODE, is_private};

/// The rights to read and to change an ACL.
const READ_CONTROL: u32 = 0x2_0000;
const WRITE_DAC: u32 = 0x4_0000;

/// The accounts that may have access to a private file, besides the current user: the system and the administrators,
/// which correspond to root, and the placeholder for the file's owner.
const TRUSTED_ACCOUNTS: [&str; 3] = ["S-1-5-18", "S-1-5-32-544", "S-1-3-4"];

/// A file that is not private inherits the ACL of its folder.
pub fn create_file(path: &Path, mode: u32) -> io::Result<File> {
    if !is_private(mode) {
        return File::create_new(path);
    }

    // Do not share the file until it is private. A process that opened it earlier would keep its access.
    let exclusive = File::options().write(true).create_new(true).share_mode(0).open(path)?;
    let restricted = restrict_to_current_user(path, "");
    drop(exclusive);

    restricted.and_then(|()| File::options().write(true).open(path)).inspect_err(|_| _ = fs::remove_file(path))
}

pub fn create_lock_file(path: &Path, _database: &Path) -> io::Result<File> {
    File::create_new(path)
}

/// New files and folders inside inherit the ACL.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    fs::create_dir(path)?;
    restrict_to_current_user(path, "OICI").inspect_err(|_| _ = fs::remove_dir(path))
}

/// Gives full access (`FA`) to the current user and the system (`SY`), and none to others.
fn restrict_to_current_user(path: &Path, inheritance: &str) -> io::Result<()> {
    let user = current_process_sid()?;
    let descriptor: LocalBox<SecurityDescriptor> =
        format!("D:P(A;{inheritance};FA;;;{user})(A;{inheritance};FA;;;SY)").parse()?;

    // Read the ACL back, because a file system without ACLs may ignore the change.
    let mode = replace_acl(path, &descriptor).and_then(|file| file_mode(&file));
    let cause = match mode {
        Ok(PRIVATE_MODE) => return Ok(()),
        Ok(_) => "the drive ignores permissions".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(io::Error::other(format!("it cannot be protected from other users ({cause}): use a local NTFS drive")))
}

fn replace_acl(path: &Path, descriptor: &SecurityDescriptor) -> io::Result<File> {
    let mut file = open_with_access(path, READ_CONTROL | WRITE_DAC)?;
    let parts = SecurityInformation::Dacl | SecurityInformation::ProtectedDacl;
    // As a kernel object, the file gets exactly this ACL. With `SE_FILE_OBJECT`, wine adds the folder's entries.
    SetSecurityInfo(&mut file, SE_KERNEL_OBJECT, parts, None, None, find_acl(descriptor)?, None)?;
    Ok(file)
}

/// Returns 0o666 if the ACL allows anything to an account that is not trusted, and otherwise 0o600.
pub fn file_mode(file: &File) -> io::Result<u32> {
    const EXPOSED_MODE: u32 = 0o666;
    let user = current_process_sid()?.to_string();
    let descriptor = GetSecurityInfo(file, SE_FILE_OBJECT, SecurityInformation::Dacl)?;
    // A file without an ACL is open to everyone.
    let Some(acl) = find_acl(&descriptor)? else { return Ok(EXPOSED_MODE) };

    for entry in (0..acl.len()).filter_map(|index| acl.get_ace(index)) {
        let account = entry.sid().map_or_default(ToString::to_string);
        let is_trusted = account == user || TRUSTED_ACCOUNTS.contains(&account.as_str());
        if !is_trusted && entry.ace_type() != AceType::ACCESS_DENIED_ACE_TYPE {
            return Ok(EXPOSED_MODE);
        }
    }
    Ok(PRIVATE_MODE)
}

pub fn copy_permissions(from: &Path, _: &File, to: &Path) -> io::Result<()> {
    let (wanted, inherited) = (read_acl(from)?, read_acl(to)?);
    // Usually both files have their folder's ACL, and should keep inheriting it.
    if acl_as_text(&wanted)? == acl_as_text(&inherited)? {
        return Ok(());
    }
    replace_acl(to, &wanted).map(drop)
}

/// The ACL alone decides who has access.
pub const fn copy_owner(_from: &Path, _to: &File) {}

fn read_acl(path: &Path) -> io::Result<LocalBox<SecurityDescriptor>> {
    GetSecurityInfo(&open_with_access(path, READ_CONTROL)?, SE_FILE_OBJECT, SecurityInformation::Dacl)
}

fn find_acl(descriptor: &SecurityDescriptor) -> io::Result<Option<&Acl>> {
    // `dacl` panics on a null ACL, which files on a FAT drive have.
    let is_null = acl_as_text(descriptor)?.contains("NO_ACCESS_CONTROL");
    Ok(if is_null { None } else { descriptor.dacl() })
}

fn acl_as_text(descriptor: &SecurityDescriptor) -> io::Result<String> {
    let text = ConvertSecurityDescriptorToStringSecurityDescriptor(descriptor, SecurityInformation::Dacl)?;
    Ok(text.to_string_lossy().into_owned())
}

pub fn describe_exposed_file(path: &Path, _mode: u32) -> String {
    let (file, user) = (shell_quote(path), login_name());
    format!(
        "{} is accessible to other users; in PowerShell or cmd, run `icacls {file} /reset`, and then \
         `icacls {file} /inheritance:r /grant:r \"{user}:F\"`",
        path.display()
    )
}
